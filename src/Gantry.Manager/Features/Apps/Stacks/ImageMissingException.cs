namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>A commit cannot be deployed yet, because a registry lacks one of its images or does not respond.</summary>
internal sealed class ImageMissingException(IReadOnlyList<string> images, string reason) : Exception(reason)
{
    public IReadOnlyList<string> Images => images;
}
