namespace Gantry.Testing;

/// <summary>
/// The trait of the exceptions to the rule that <c>./dev test-system AREA</c> runs the folder of that name in
/// Gantry.SystemTests, and <c>./dev test</c> the other projects. A test can have several.
/// </summary>
internal static class Tier
{
    public const string Name = nameof(Tier);

    /// <summary>The system test that <c>./dev test</c> runs too. It needs no native binary, and only the image busybox.</summary>
    public const string Core = nameof(Core);

    /// <summary>The short list of system tests that CI runs on the native binary.</summary>
    public const string Smoke = nameof(Smoke);

    /// <summary>A system test that also runs on the oldest Docker Engine that Gantry supports, and on the newest.</summary>
    public const string EveryEngine = nameof(EveryEngine);

    /// <summary>A test of another project that is slow or needs more tools. Each <c>./dev test-system</c> runs it instead.</summary>
    public const string System = nameof(System);

    /// <summary>Runs only in <c>./dev test-long stateful</c>.</summary>
    public const string Stateful = nameof(Stateful);

    /// <summary>Runs only in <c>./dev test-long engines</c>.</summary>
    public const string Engines = nameof(Engines);

    /// <summary>Runs only in <c>./dev test-long faults</c>, which selects classes by name.</summary>
    public const string Faults = nameof(Faults);

    /// <summary>Runs only if its class is selected by name, as <c>./dev test-long year</c>, <c>scale</c> and <c>upgrade</c> do.</summary>
    public const string Release = nameof(Release);
}
