namespace Gantry.Cli.Commands.Tasks;

/// <summary>
/// Separates gantry's arguments from the command's, also for <c>run</c>. In <c>exec SERVICE cmd -it --help</c>,
/// everything after the target belongs to the command in the container, as with docker.
/// </summary>
internal static class ExecArgumentSplitter
{
    private static readonly HashSet<string> OptionsWithValue =
    [
        "--host",
        "-H",
        "--context",
        "--user",
        "-u",
        "--workdir",
        "-w",
        "--env",
        "-e",
        "--env-file",
    ];

    /// <summary>Inserts <c>--</c> before the command to run in the container.</summary>
    public static IReadOnlyList<string> InsertSeparator(IReadOnlyList<string> args)
    {
        var verb = FindNextArgument(args, 0);
        if (verb < args.Count && args[verb] == "task")
            verb = FindNextArgument(args, verb + 1);
        if (verb >= args.Count || args[verb] is not ("exec" or "run"))
            return args;

        var target = FindNextArgument(args, verb + 1);
        var isSeparated = target < args.Count && args.Take(target + 2).Skip(verb).Contains("--");
        return target >= args.Count - 1 || isSeparated
            ? args
            : [.. args.Take(target + 1), "--", .. args.Skip(target + 1)];
    }

    private static int FindNextArgument(IReadOnlyList<string> args, int from)
    {
        var i = from;
        while (i < args.Count && args[i].StartsWith('-') && args[i] != "--")
            i += OptionsWithValue.Contains(args[i]) ? 2 : 1;
        return i;
    }
}
