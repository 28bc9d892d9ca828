namespace Gantry.Model.ProjectFiles;

/// <summary>The paths that users have declared configuration or data. Like its volumes, they outlive a removed stack.</summary>
public sealed record StoredFileAnswers(string Stack, IReadOnlyList<FileAnswer> Answers);
