using System.CommandLine;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Model.ProjectFiles;

namespace Gantry.Cli.Commands;

/// <summary>
/// Options that several commands share. Each is a single object, so its value is found wherever it was typed, and is
/// created on first use.
/// </summary>
internal sealed class SharedOptions(CompletionNameProvider names)
{
    private const string FilterText =
        "Only show items that match KEY=VALUE; an unknown KEY lists the valid ones. Repeat a key to allow several values; different keys must all match";

    public Option<string?> Host =>
        field ??= new("--host", "-H")
        {
            Description =
                "Server to connect to: unix:///PATH or https://HOST[:PORT]. Default: GANTRY_HOST, then the current context, then the local socket",
            HelpName = "ADDRESS",
            Recursive = true,
        };

    public Option<string?> Context =>
        field ??= new("--context")
        {
            Description = "Context to use instead of the current one",
            HelpName = "NAME",
            Recursive = true,
            CompletionSources = { _ => names.GetNames(CompletionSource.Contexts) },
        };

    public ProjectOptions Project => field ??= new();

    public Option<bool> Debug =>
        field ??= new("--debug")
        {
            Description = "Print gantry's own stack trace if an error occurs",
            Recursive = true,
        };

    public Option<string?> Output =>
        field ??= new("--output", "-o")
        {
            Description = "Output format: table, wide, json, yaml or name",
            HelpName = "FORM",
            CompletionSources = { "table", "wide", "json", "yaml", "name" },
        };

    public Option<string?> Format =>
        field ??= new("--format")
        {
            Description =
                "Output format as in docker: json (one object per line), table, or a template such as '{{.Name}}'",
            HelpName = "TEMPLATE",
        };

    public Option<bool> Quiet => field ??= new("--quiet", "-q") { Description = "Only print IDs" };

    /// <summary>The option for commands that do not list ids.</summary>
    public Option<bool> Silent =>
        field ??= new("--quiet", "-q") { Description = "Print nothing; only set the exit code" };

    public Option<bool> NoTrunc => field ??= new("--no-trunc") { Description = "Do not truncate output" };

    public Option<string[]> Filter =>
        field ??= new("--filter", "-f") { Description = FilterText, HelpName = "KEY=VALUE" };

    /// <summary>The option for commands in which <c>-f</c> means <c>--follow</c>.</summary>
    public Option<string[]> LongFilter =>
        field ??= new("--filter") { Description = FilterText, HelpName = "KEY=VALUE" };

    public Option<bool> Watch =>
        field ??= new("--watch", "-w") { Description = "Keep running and update the output when something changes" };

    public Option<bool> Yes => field ??= new("--yes", "-y") { Description = "Do not ask for confirmation" };

    public Option<bool> RemoveOrphans =>
        field ??= new("--remove-orphans")
        {
            Description = "Remove services that are no longer in the compose file, without asking",
        };

    public Option<bool> Detach =>
        field ??= new("--detach", "-d") { Description = "Exit immediately; the operation continues in the background" };

    public Option<bool> DryRun =>
        field ??= new("--dry-run") { Description = "Show what would change without changing anything" };

    public Option<string[]> Accept =>
        field ??= new("--accept")
        {
            Description = "Go on in spite of this danger to data, which a refusal has named; can be repeated",
            HelpName = "DANGER",
        };

    public Option<string[]> ConfigFiles =>
        field ??= CreateFileOption(
            FileAnswer.Config,
            "From now on, this path of a writable relative mount follows the project, as if git tracked it"
        );

    public Option<string[]> DataFiles =>
        field ??= CreateFileOption(
            FileAnswer.Data,
            "From now on, deploys leave this path of a writable relative mount alone"
        );

    public Option<string[]> ReplaceFiles =>
        field ??= CreateFileOption(
            FileAnswer.Replace,
            "This once, the project wins the conflicts at this path of a relative mount. The replaced content is kept"
        );

    /// <summary>The options that answer conflicts in writable relative mounts.</summary>
    public Option[] FileAnswers => [ConfigFiles, DataFiles, ReplaceFiles];

    public Option<bool> Verbose =>
        field ??= new("--verbose") { Description = "List all warnings, instead of one of each kind" };

    public TimeoutOption Timeout => field ??= new("The operation", minutes: 10);

    public Option<string?> Progress =>
        field ??= new("--progress")
        {
            Description = "Progress output: auto, plain (one line per change), json (one object per change) or none",
            HelpName = "FORM",
            CompletionSources = { "auto", "plain", "json", "none" },
        };

    private static Option<string[]> CreateFileOption(string kind, string description) =>
        new($"--{kind}-files") { Description = $"{description}; can be repeated", HelpName = "PATH" };
}
