namespace Gantry.Tests.Testing;

/// <summary>
/// The mode of <c>./dev test-long</c>, which repeats the scenarios of <c>./dev test</c> with every seed and count.
/// </summary>
internal static class LongRun
{
    public static bool IsEnabled { get; } = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("GANTRY_LONG"));
}
