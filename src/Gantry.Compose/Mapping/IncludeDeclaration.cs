namespace Gantry.Compose.Mapping;

/// <summary>One item of <c>include</c>.</summary>
internal sealed class IncludeDeclaration
{
    public IReadOnlyList<string> Paths { get; set; } = [];

    public string? ProjectDirectory { get; set; }

    public IReadOnlyList<string> EnvFiles { get; set; } = [];
}
