namespace Gantry.Tests.Testing;

/// <summary>
/// The trait that assigns a test to <c>./dev test</c> or to <c>./dev test-system</c>. Without it, a cluster test is a
/// system test, and any other test is a core test.
/// </summary>
internal static class Tier
{
    public const string Name = nameof(Tier);

    /// <summary>A main path that needs no native binary, no corpus and none of the system tests' tools.</summary>
    public const string Core = nameof(Core);

    public const string System = nameof(System);

    /// <summary>Runs only in <c>./dev test-long stateful</c>.</summary>
    public const string Stateful = nameof(Stateful);

    /// <summary>Runs only in <c>./dev test-long engines</c>.</summary>
    public const string Engines = nameof(Engines);

    /// <summary>Runs only in <c>./dev test-long faults</c>, which selects classes by name.</summary>
    public const string Faults = nameof(Faults);

    /// <summary>Runs only in <c>./dev test-long year</c>, <c>scale</c> or <c>upgrade</c>, which select their class by name.</summary>
    public const string Release = nameof(Release);
}
