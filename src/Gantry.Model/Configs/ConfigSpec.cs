using System.Collections.ObjectModel;
using Gantry.Model.Json;

namespace Gantry.Model.Configs;

/// <summary>
/// A configuration file that compose files declare, and the source of its content: one of a file, a variable, inline
/// text, or the cluster.
/// </summary>
/// <param name="Name">Name in the cluster: <c>STACK_KEY</c>, or as given in the file.</param>
/// <param name="External">It exists already, and is not created or removed with a stack.</param>
public sealed record ConfigSpec(string Name, bool External = false)
{
    /// <summary>Path as written in the file, relative to the project folder.</summary>
    public string? File { get; init; }

    /// <summary>Name of an environment variable of the user who deploys.</summary>
    [Masked(MaskRule.Always)]
    public string? Environment { get; init; }

    /// <summary>The content itself, after interpolation.</summary>
    public string? Content { get; init; }

    /// <summary>Expands templates in the value for each task: <c>golang</c>. Null leaves the value unchanged.</summary>
    public string? TemplateDriver { get; init; }

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
