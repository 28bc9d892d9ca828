namespace Gantry.Model.Sources;

/// <summary>Which branches of a repository get a stack of their own. See decision 0092.</summary>
/// <param name="Branches">A pattern, in which <c>*</c> stands for any text, for example <c>feature/*</c>.</param>
/// <param name="Domain">Each preview gets a host directly below it.</param>
public sealed record PreviewSettings(string Branches, string Domain)
{
    public const int DefaultLimit = 5;

    /// <summary>How long a preview stays after the last push to its branch.</summary>
    public static readonly TimeSpan MaxIdleTime = TimeSpan.FromDays(7);

    /// <summary>The most previews at one time, 1 to 50. Null: five.</summary>
    public int? Limit { get; init; }
}
