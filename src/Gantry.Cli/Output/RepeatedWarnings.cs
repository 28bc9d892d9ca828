using System.Text.RegularExpressions;
using Gantry.Model.Api;
using Gantry.Model.Ids;

namespace Gantry.Cli.Output;

/// <summary>Recognizes the warnings that the last deploy of a project has shown too. Pure.</summary>
internal static partial class RepeatedWarnings
{
    /// <summary>These say what happens in this very deploy or what it leaves undone, and not how the files are written.</summary>
    private static readonly HashSet<string> AlwaysShown =
    [
        WarningGroup.Dangers,
        WarningGroup.ReplacedEdits,
        WarningGroup.Status,
        "certificate_failed",
        "cluster_copy",
        "drift",
        "foreign_data",
        "image_lookup",
        "local_image",
        "other_writer",
        "replaced_override",
        "shorter_retention",
        "update_waits",
        "volume_switch",
    ];

    public static List<string> ListHashes(IEnumerable<WarningGroup> groups) =>
        [
            .. groups
                .Where(group => !AlwaysShown.Contains(group.Kind))
                .SelectMany(group => group.Messages)
                .Select(ComputeHash),
        ];

    /// <param name="known">A result of <see cref="ListHashes"/>.</param>
    public static List<WarningGroup> Remove(IEnumerable<WarningGroup> groups, IReadOnlyList<string> known) =>
        [
            .. groups
                .Select(group =>
                    AlwaysShown.Contains(group.Kind)
                        ? group
                        : group with
                        {
                            Messages = [.. group.Messages.Where(message => !known.Contains(ComputeHash(message)))],
                        }
                )
                .Where(group => group.Messages.Count > 0),
        ];

    // An edit elsewhere in the file moves the line of a warning.
    private static string ComputeHash(string message) =>
        StableHash.ComputeSha256Hex(PositionRegex().Replace(message, ""))[..16];

    [GeneratedRegex(@":\d+:\d+")]
    private static partial Regex PositionRegex();
}
