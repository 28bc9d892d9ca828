using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>
/// <c>gantry node label</c>, with kubectl's syntax: <c>zone=eu</c> sets a label, <c>zone-</c> removes it.
/// </summary>
internal static class NodeLabelCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command("label", "Set or remove labels of a node");
        var node = command.Declare(shared.CreateNodeArgument());
        var labels = command.Declare(
            new Argument<string[]>("LABEL")
            {
                Description = "KEY=VALUE sets a label, KEY- removes it",
                Arity = ArgumentArity.OneOrMore,
            }
        );
        return command
            .With(shared.Common.DryRun, shared.Common.Quiet)
            .WithAction(shared, async (context, ct) =>
            {
                NodeCommands.Print(
                    context,
                    await NodeCommands.UpdateAsync(context, context.Get(node), ParseRequest(context.Get(labels)), ct)
                );
                return ExitCode.Ok;
            });
    }

    private static NodeUpdateRequest ParseRequest(IReadOnlyList<string> texts)
    {
        var set = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var removed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var text in texts)
        {
            // A value may end with a dash, so check for "=" first.
            if (text.Split('=', 2) is [{ Length: > 0 } key, var value])
                set[key] = value;
            else if (text is [.. { Length: > 0 } gone, '-'] && !text.Contains('='))
                removed.Add(gone);
            else
                throw CliException.CreateUsageError(
                    $"Invalid label '{text}'.",
                    "Use KEY=VALUE to set a label, or KEY- to remove it."
                );
        }

        return set.Keys.FirstOrDefault(removed.Contains) is { } both
            ? throw CliException.CreateUsageError(
                $"The label '{both}' is both set and removed.",
                "Use only one of them."
            )
            : new NodeUpdateRequest(
                LabelAdd: set.Count > 0 ? set : null,
                LabelRemove: removed.Count > 0 ? [.. removed] : null
            );
    }
}
