using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>The top-level sections of a compose file.</summary>
internal sealed class TopLevelSections
{
    public YamlValue? Services { get; set; }

    public YamlValue? Networks { get; set; }

    public YamlValue? Volumes { get; set; }

    public YamlValue? Secrets { get; set; }

    public YamlValue? Configs { get; set; }

    public YamlValue? Files { get; set; }

    public string? Node { get; set; }

    public IReadOnlyList<string>? EncryptedPaths { get; set; }
}
