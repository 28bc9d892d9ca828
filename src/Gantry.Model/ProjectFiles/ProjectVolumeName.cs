using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;

namespace Gantry.Model.ProjectFiles;

/// <summary>The name of the volume of a writable relative mount, such as <c>shop_project-files.data.db</c> for <c>./data/db</c>.</summary>
/// <param name="Key">The path in characters that an engine accepts, with a dot before each name.</param>
/// <param name="Number">Above 1 after <c>--replace-files</c>, which keeps the previous volume.</param>
public sealed partial record ProjectVolumeName(string Stack, string Key, int Number)
{
    private const string Infix = "_project-files";
    private const int HashLength = 6;

    public static string GetKey(string path) =>
        string.Concat(path.Split('/').Where(name => name != ".").Select(name => $".{Encode(name)}"));

    /// <returns>Null for any other volume, and for a stale copy that was set aside.</returns>
    public static ProjectVolumeName? Parse(string volume) =>
        SetAsideVolumeName.FindOriginal(volume) is null
        && NameRegex().Match(volume) is { Success: true, Groups: var groups }
            ? new(
                groups[1].Value,
                groups[3].Value,
                groups[2].Success ? int.Parse(groups[2].Value, CultureInfo.InvariantCulture) : 1
            )
            : null;

    /// <summary>
    /// Whether a volume has the data of a relative mount, or is a standby or kept copy of it. Compose never deletes such a
    /// folder, so only a command that names the volume does.
    /// </summary>
    public static bool HoldsFolder(string volume) => NameRegex().IsMatch(volume);

    public static string DescribeKept(IEnumerable<string> volumes) =>
        $"The data of relative mounts is kept. To delete it: gantry volume rm {string.Join(' ', volumes.Order(StringComparer.Ordinal))}";

    /// <summary>Whether it holds a path below this folder of the project.</summary>
    public bool IsBelow(string folder) =>
        Key.StartsWith($"{GetKey(folder)}.", StringComparison.Ordinal)
        && !Key.StartsWith(GetKey($"{folder}/.."), StringComparison.Ordinal);

    public override string ToString() => $"{Stack}{Infix}{(Number == 1 ? "" : $"-{Number}")}{Key}";

    private static string Encode(string name)
    {
        var plain = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) || c == '_' ? c : '-'));
        return plain == name ? name : $"{plain}-{StableHash.ComputeSha256Hex(name)[..HashLength]}";
    }

    [GeneratedRegex($@"^([^.]+){Infix}(?:-([0-9]{{1,6}}))?(\..+)?$")]
    private static partial Regex NameRegex();
}
