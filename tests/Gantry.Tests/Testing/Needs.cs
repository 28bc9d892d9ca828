namespace Gantry.Tests.Testing;

/// <summary>The trait of the few tests in this project that <c>./dev</c> cannot always run.</summary>
internal static class Needs
{
    public const string Name = nameof(Needs);

    public const string Root = nameof(Root);

    /// <summary>The files of the web UI, which <c>./dev check</c> does not build.</summary>
    public const string WebUi = nameof(WebUi);
}
