using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>Requires a node to match the operating system and architecture of the image.</summary>
internal static class PlatformFilter
{
    /// <param name="platform">
    /// <c>os/arch</c>, <c>os/arch/variant</c> or <c>os</c>. Engines do not report their variant, so it is not compared.
    /// </param>
    public static bool Accepts(string? platform, Node node)
    {
        if (string.IsNullOrEmpty(platform))
            return true;

        var parts = platform.Split('/');
        return parts[0].Equals(node.Facts.Os, StringComparison.OrdinalIgnoreCase)
            && (parts.Length == 1 || NormalizeArchitecture(parts[1]) == NormalizeArchitecture(node.Facts.Architecture));
    }

    public static string DescribeRejection(string? platform, Node node) =>
        $"platform: needs {platform}, is {FormatPlatform(node)}";

    public static string FormatPlatform(Node node) =>
        node.Facts.Os.Length == 0 ? "unknown" : $"{node.Facts.Os}/{NormalizeArchitecture(node.Facts.Architecture)}";

    /// <summary>
    /// Converts an architecture to its name in images: kernels and engines use other names for the same processors.
    /// </summary>
    public static string NormalizeArchitecture(string name) =>
        name.ToLowerInvariant() switch
        {
            "x86_64" or "x86-64" => "amd64",
            "aarch64" => "arm64",
            "armv6l" or "armv7l" or "armhf" => "arm",
            "i386" or "i686" => "386",
            var known => known,
        };
}
