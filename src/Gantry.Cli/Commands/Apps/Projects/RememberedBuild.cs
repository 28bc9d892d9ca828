namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>An image that <c>gantry build</c> has built on this machine.</summary>
/// <param name="Input">The hash of what the image was built from.</param>
/// <param name="Id"><c>sha256:…</c></param>
internal sealed record RememberedBuild(string Image, string Input, string Id);
