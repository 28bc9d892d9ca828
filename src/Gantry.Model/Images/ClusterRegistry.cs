using System.Text.RegularExpressions;
using Gantry.Model.Services;

namespace Gantry.Model.Images;

/// <summary>Names in the cluster's own registry. source: OCI distribution specification 1.1, "Pulling manifests"</summary>
public static partial class ClusterRegistry
{
    /// <summary>The host in the names of its images. It is never looked up: nodes get these images from the manager.</summary>
    public const string Host = "gantry.internal";

    private const int MaxRepositoryLength = 200;

    /// <summary>Whether the reference names an image of the cluster's registry. The image need not exist.</summary>
    public static bool Contains(string image) => image.StartsWith($"{Host}/", StringComparison.Ordinal);

    /// <summary>Splits a reference for which <see cref="Contains"/> is true.</summary>
    /// <returns>The repository without the host; and the digest if there is one, or else the tag.</returns>
    public static (string Repository, string Reference) Parse(string image)
    {
        var name = ImageReferenceParser.GetRepository(image);
        return (
            name[(Host.Length + 1)..],
            ImageReferenceParser.GetDigest(image) ?? ImageReferenceParser.WithTag(image)[(name.Length + 1)..]
        );
    }

    /// <param name="reference">A tag or a digest.</param>
    public static string FormatName(string repository, string reference) =>
        $"{Host}/{repository}{(IsDigest(reference) ? '@' : ':')}{reference}";

    /// <summary>Returns the stack whose roles apply to a repository: the first part of its name.</summary>
    public static string GetStack(string repository) => repository.Split('/')[0];

    public static bool IsRepository(string text) =>
        text.Length <= MaxRepositoryLength && RepositoryRegex().IsMatch(text);

    public static bool IsTag(string text) => TagRegex().IsMatch(text);

    /// <summary>Only SHA-256 is supported.</summary>
    public static bool IsDigest(string text) => DigestRegex().IsMatch(text);

    [GeneratedRegex(@"\A[a-z0-9]+((\.|__?|-+|/)[a-z0-9]+)*\z")]
    private static partial Regex RepositoryRegex();

    [GeneratedRegex(@"\A[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}\z")]
    private static partial Regex TagRegex();

    [GeneratedRegex(@"\Asha256:[0-9a-f]{64}\z")]
    private static partial Regex DigestRegex();
}
