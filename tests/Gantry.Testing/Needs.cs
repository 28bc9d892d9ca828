namespace Gantry.Testing;

/// <summary>The trait of the few tests that <c>./dev</c> cannot always run.</summary>
internal static class Needs
{
    public const string Name = nameof(Needs);

    public const string Root = nameof(Root);
}
