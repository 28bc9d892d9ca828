using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A risk to data, for which a change is refused unless it is accepted by name. See docs/releases.md.</summary>
/// <param name="Kind"><c>second-writer</c>, <c>empty-start</c>, <c>abandoned-data</c>, <c>lost-variables</c>, <c>no-backup</c>, <c>downgrade</c>, <c>build-args</c>, <c>replaced-data</c>, <c>sqlite-file</c> or <c>new-secret</c>.</param>
/// <param name="Subject">A volume, a path, a secret or a service; the stack, if it would lose all its services or its variables.</param>
/// <param name="Name">What accepts it, in the query parameter <c>accept</c>. Other data in the same volume gets another name.</param>
/// <param name="Message">What would happen, and how to avoid it.</param>
public sealed record Danger(
    string Kind,
    string Subject,
    string Name,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message
)
{
    public const string SecondWriter = "second-writer";
    public const string EmptyStart = "empty-start";
    public const string AbandonedData = "abandoned-data";
    public const string LostVariables = "lost-variables";
    public const string NoBackup = "no-backup";
    public const string Downgrade = "downgrade";
    public const string BuildArguments = "build-args";
    public const string ReplacedData = "replaced-data";
    public const string EnvFile = "env-file";
    public const string SqliteFile = "sqlite-file";
    public const string NewSecret = "new-secret";

    // It refuses nothing: without it, a service keeps its order.
    public const string StartFirst = "start-first";

    // Only the command line sees the folder of a project, so it finds these.
    public const string RenamedFolder = "renamed-folder";
    public const string OverrideFile = "override-file";

    public const string AcceptParameter = "accept";

    /// <summary>Creates one whose name does not depend on data.</summary>
    public static Danger Create(string kind, string subject, string message) =>
        new(kind, subject, FormatName(kind, subject, data: ""), message);

    /// <summary>Returns the <see cref="Name"/> of a danger.</summary>
    /// <param name="data">Identifies the data that it is about; empty if that is unknown.</param>
    public static string FormatName(string kind, string subject, string data)
    {
        const int TagLength = 6;
        var tag = data.Length == 0 ? "" : $"@{StableHash.ComputeSha256Hex(data)[..TagLength]}";

        // The name must pass a shell, and a list with commas.
        return $"{kind}:{string.Concat(subject.Select(c => char.IsLetterOrDigit(c) || "_./".Contains(c) ? c : '-'))}{tag}";
    }

    public static ApiProblem ToProblem(IReadOnlyList<Danger> dangers) =>
        new(
            "Dangerous change",
            422,
            "This change puts data at risk. Nothing was changed.",
            "dangerous",
            [.. dangers.Select(danger => danger.Describe())]
        )
        {
            Dangers = dangers,
        };

    /// <summary>Returns the message, and how to accept the danger.</summary>
    public string Describe() => $"{Message} To go on anyway, add: --accept {Name}";
}
