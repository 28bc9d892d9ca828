namespace Gantry.Model.Upgrades;

/// <summary>Compares versions of Gantry.</summary>
public static class ReleaseVersion
{
    /// <summary>Ignores suffixes such as <c>-rc1</c>, so all builds of one release are equal.</summary>
    public static bool IsNewer(string version, string than) => Parse(version) > Parse(than);

    private static Version Parse(string version) =>
        Version.TryParse(version.Split('-', '+')[0], out var release) ? release : new Version();
}
