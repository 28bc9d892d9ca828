namespace Gantry.Compose.Mapping;

/// <summary>The values of <c>extends</c>.</summary>
internal sealed class ExtendsDeclaration
{
    public string? Service { get; set; }

    public string? File { get; set; }
}
