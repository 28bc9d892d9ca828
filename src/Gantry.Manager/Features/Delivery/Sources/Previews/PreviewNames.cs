using System.Text.RegularExpressions;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Delivery.Sources.Previews;

/// <summary>Names the preview of a branch. The hash keeps apart what is cut or replaced. Pure.</summary>
internal static partial class PreviewNames
{
    private const int MaxBranchLength = 24;
    private const int MaxParentLength = 30;
    private const int HashLength = 6;

    public static StackPreview Create(string parent, string branch, string domain)
    {
        var hash = StableHash.ComputeSha256Hex($"{parent} {branch}")[..HashLength];
        return new(parent, branch, $"{ToLabel(branch, MaxBranchLength)}-{hash}".TrimStart('-'), domain);
    }

    // Without an underscore, so that the preview cannot own a name of its parent, which has the form PARENT_KEY.
    public static string GetStackName(StackPreview preview) =>
        $"{ToLabel(preview.Parent, MaxParentLength)}-{preview.Label}";

    private static string ToLabel(string text, int maxLength) =>
        string.Concat(SeparatorRegex().Replace(text.ToLowerInvariant(), "-").Take(maxLength)).Trim('-');

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex SeparatorRegex();
}
