using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>The command that a user should run after a refusal.</summary>
/// <param name="Text">Leads up to the command, for example <c>Start it with</c>.</param>
/// <param name="Command">A line for a shell. Words in capitals, such as <c>URL</c>, stand for the user's own values.</param>
public sealed record NextStep([property: Masked(MaskRule.Message)] string Text, string Command)
{
    /// <summary>The same step for a client without a shell; null if it has none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextAction? Action { get; init; }

    /// <summary>A step that would avoid the harm of <see cref="Action"/>; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextAction? Alternative { get; init; }

    public override string ToString() => $"{Text}: {Command}";
}

/// <summary>A <see cref="NextStep"/> as a request, or as a page of the web UI.</summary>
/// <param name="Label">The text of a button, for example <c>Start shop</c>.</param>
/// <param name="Method">The HTTP method; null for a page.</param>
/// <param name="Path">The path and query of the request, or the address of the page, such as <c>stacks/shop?tab=data</c>.</param>
public sealed record NextAction(string Label, string? Method, string Path)
{
    /// <summary>The JSON of the request; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Body { get; init; }

    /// <summary>Whether the step only removes an obstacle, so that the refused request is to be sent again after it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPreparation { get; init; }

    public static NextAction ForPage(string label, string page) => new(label, Method: null, page);
}
