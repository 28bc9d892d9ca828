using System.CommandLine;

namespace Gantry.Cli.Commands;

/// <summary>Extension methods for defining commands.</summary>
internal static class CommandBuilderExtensions
{
    /// <returns>For example <c>gantry stack ls</c>.</returns>
    public static string GetFullName(this Command command) =>
        command.Parents.FirstOrDefault() is Command parent ? $"{parent.GetFullName()} {command.Name}" : "gantry";

    extension(Command command)
    {
        /// <summary>Sets the command's action, which returns the exit code.</summary>
        public Command WithAction(SharedArguments parts, Func<CommandContext, CancellationToken, Task<int>> action)
        {
            command.SetAction((parsed, ct) => action(new CommandContext(parsed, parts), ct));
            return command;
        }

        /// <summary>Adds the options of commands that list objects.</summary>
        /// <param name="canTruncate">Whether the command's tables truncate values.</param>
        /// <param name="filter">Replaces the default filter option, which also has <c>-f</c>.</param>
        public Command WithListOptions(SharedArguments parts, bool canWatch = false, bool canTruncate = true, Option<string[]>? filter = null)
        {
            command.With(parts.Common.Output, parts.Common.Format, parts.Common.Quiet, filter ?? parts.Common.Filter);
            if (canTruncate)
                command.Add(parts.Common.NoTrunc);
            if (canWatch)
                command.Add(parts.Common.Watch);
            return command;
        }

        /// <summary>Adds the options of commands that show objects by name.</summary>
        public Command WithInspectOptions(SharedArguments parts) =>
            command.With(parts.Common.Output, parts.Common.Format, parts.Common.Quiet, parts.Common.NoTrunc, parts.Common.Watch);

        /// <summary>Adds the options of commands that change a stack or service and wait for it.</summary>
        public Command WithChangeOptions(SharedArguments parts)
        {
            command.Add(parts.Common.Detach);
            command.Add(parts.Common.DryRun);
            command.Add(parts.Common.Timeout.Option);
            command.Add(parts.Common.Progress);
            command.Add(parts.Common.Quiet);
            command.Add(parts.Common.Output);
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
