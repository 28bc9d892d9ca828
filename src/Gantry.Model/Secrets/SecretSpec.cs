using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Secrets;

/// <summary>
/// A secret that files declare, and the source of its value: one of a file, a variable, a plug-in, or the cluster. The
/// value itself is never stored here.
/// </summary>
/// <param name="Name">Name in the cluster: <c>STACK_KEY</c>, or as given in the file.</param>
/// <param name="External">It exists already, and is not created or removed with a stack.</param>
public sealed record SecretSpec(string Name, bool External = false)
{
    /// <summary>Path as written in the file, relative to the project folder.</summary>
    public string? File { get; init; }

    /// <summary>Null if all of <see cref="File"/> is the value. Otherwise it is an env file, and has it in this variable.</summary>
    public string? Variable { get; init; }

    /// <summary>Name of an environment variable of the user who deploys.</summary>
    [Masked(MaskRule.Always)]
    public string? Environment { get; init; }

    /// <summary>Name of the Docker plug-in that has the value.</summary>
    public string? Driver { get; init; }

    /// <summary>The options for <see cref="Driver"/>. Null: none.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string>? DriverOptions { get; init; }

    /// <summary>Expands templates in the value for each task: <c>golang</c>. Null leaves the value unchanged.</summary>
    public string? TemplateDriver { get; init; }

    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Whether only the cluster has its value: from <c>secret set</c>, or generated. It belongs to the stack.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsStored { get; init; }

    /// <summary>The length of the random value that a stored secret gets if it has none. Null: a user must set it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? GeneratedLength { get; init; }

    /// <summary>Whether its value may be empty, or encrypted by a program that Gantry does not run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnchecked { get; init; }
}
