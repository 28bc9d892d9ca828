namespace Gantry.Model.Sources;

/// <summary>A commit of a git repository.</summary>
/// <param name="Id">Its hash, hexadecimal.</param>
/// <param name="Subject">The first line of its message.</param>
public sealed record GitCommit(string Id, string Subject)
{
    private const int ShownLength = 8;

    public static string Shorten(string id) => id[..ShownLength];

    public override string ToString() => Shorten(Id);
}
