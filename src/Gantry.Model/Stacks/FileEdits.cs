namespace Gantry.Model.Stacks;

/// <summary>How the stored files of a stack differ from those in the folder that it was deployed from.</summary>
/// <param name="Added">The settings that only the stored files have.</param>
/// <param name="Removed">The settings that only the folder has.</param>
public sealed record FileEdits(IReadOnlyList<FileSetting> Added, IReadOnlyList<FileSetting> Removed);

/// <summary>A scalar in a compose file, or the whole content of another file.</summary>
/// <param name="Path">Its keys, joined by dots and without the positions in lists; or the path of that file.</param>
/// <param name="Digest">A hash of the value.</param>
public sealed record FileSetting(string Path, string Digest);
