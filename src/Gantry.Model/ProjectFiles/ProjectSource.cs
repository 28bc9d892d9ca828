namespace Gantry.Model.ProjectFiles;

/// <summary>What a client has found at the source of a relative bind mount.</summary>
/// <param name="Path">Relative to the project folder, for example <c>./conf</c> or <c>../shared</c>.</param>
/// <param name="Tree">Null if the source does not exist, or has a problem.</param>
/// <param name="Problem">Why it cannot be sent. The deploy is refused only if it needs these files.</param>
public sealed record ProjectSource(string Path, ProjectTree? Tree = null, string? Problem = null);
