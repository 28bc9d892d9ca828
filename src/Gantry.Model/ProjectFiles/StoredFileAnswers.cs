namespace Gantry.Model.ProjectFiles;

/// <summary>The paths that users have declared configuration or data. Like its volumes, they outlive a removed stack.</summary>
public sealed record StoredFileAnswers(string Stack, IReadOnlyList<FileAnswer> Answers)
{
    /// <summary>The volumes whose mounts a deploy has turned into read-only files of the project. Null: none.</summary>
    public IReadOnlyList<string>? GivenUpVolumes { get; init; }
}
