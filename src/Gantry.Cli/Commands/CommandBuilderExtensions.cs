using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>Extension methods for defining commands.</summary>
internal static class CommandBuilderExtensions
{
    /// <returns>The full command name, for example <c>gantry stack ls</c>.</returns>
    public static string GetFullName(this Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{parent.GetFullName()} {command.Name}" : "gantry";

    extension(Command command)
    {
        /// <summary>Sets the command's action, which returns the exit code.</summary>
        public Command WithAction(SharedArguments shared, Func<CommandContext, CancellationToken, Task<int>> action)
        {
            command.SetAction((parseResult, ct) => action(new CommandContext(parseResult, shared), ct));
            return command;
        }

        /// <summary>Adds the options of commands that list objects.</summary>
        /// <param name="canTruncate">Whether the command's tables truncate values.</param>
        /// <param name="filter">Replaces the default filter option, which also has <c>-f</c>.</param>
        public Command WithListOptions(
            SharedArguments shared,
            bool canWatch = false,
            bool canTruncate = true,
            Option<string[]>? filter = null
        )
        {
            command.With(
                shared.Common.Output,
                shared.Common.Format,
                shared.Common.Quiet,
                filter ?? shared.Common.Filter
            );
            if (canTruncate)
                command.Add(shared.Common.NoTrunc);
            if (canWatch)
                command.Add(shared.Common.Watch);
            return command;
        }

        /// <summary>Adds the options of commands that show objects by name.</summary>
        public Command WithInspectOptions(SharedArguments shared) =>
            command.With(
                shared.Common.Output,
                shared.Common.Format,
                shared.Common.Quiet,
                shared.Common.NoTrunc,
                shared.Common.Watch
            );

        /// <summary>Adds the options of commands that change a stack or service and wait for it.</summary>
        public Command WithChangeOptions(SharedArguments shared)
        {
            command.Add(shared.Common.Detach);
            command.Add(shared.Common.DryRun);
            command.Add(shared.Common.Timeout.Option);
            command.Add(shared.Common.Progress);
            command.Add(shared.Common.Quiet);
            command.Add(shared.Common.Output);
            command.Add(shared.Common.Verbose);
            return command;
        }

        public Command With(params ReadOnlySpan<Symbol> symbols)
        {
            foreach (var symbol in symbols)
            {
                if (symbol is Option option)
                    command.Add(option);
                else if (symbol is Argument argument)
                    command.Add(argument);
                else if (symbol is Command inner)
                    command.Add(inner);
            }

            return command;
        }
    }
}
