using System.CommandLine;

namespace Gantry.Cli.Commands.Apps.Tasks;

/// <summary>
/// Separates gantry's arguments from the command's, also for <c>run</c> and <c>service create</c>. In <c>exec SERVICE cmd -it --help</c>,
/// everything after the target belongs to the command in the container, as with docker.
/// </summary>
internal static class ExecArgumentSplitter
{
    /// <summary>Inserts <c>--</c> before the command to run in the container.</summary>
    public static IReadOnlyList<string> InsertSeparator(IReadOnlyList<string> args, RootCommand root)
    {
        var (path, target) = (new List<Command> { root }, FindNextArgument(args, 0, [root]));
        while (target < args.Count && path[^1].Subcommands.FirstOrDefault(c => c.Name == args[target]) is { } command)
        {
            path.Add(command);
            target = FindNextArgument(args, target + 1, path);
        }

        var runsCommand =
            string.Join(' ', path.Skip(1).Select(c => c.Name)) is "exec" or "run" or "task exec" or "service create";
        return runsCommand && target < args.Count - 1 && !args.Take(target + 2).Contains("--")
            ? [.. args.Take(target + 1), "--", .. args.Skip(target + 1)]
            : args;
    }

    private static int FindNextArgument(IReadOnlyList<string> args, int from, List<Command> path)
    {
        var i = from;
        while (i < args.Count && args[i].StartsWith('-') && args[i] != "--")
            i += path.SelectMany(c => c.Options).Any(o => TakesValue(o, args[i])) ? 2 : 1;
        return i;
    }

    private static bool TakesValue(Option option, string name) =>
        option.Arity.MinimumNumberOfValues > 0 && (option.Name == name || option.Aliases.Contains(name));
}
