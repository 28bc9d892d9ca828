namespace Gantry.Testing;

/// <summary>
/// The mode of <c>./dev test-long</c>, which repeats the scenarios of <c>./dev test</c> with every seed and count.
/// </summary>
internal static class LongRun
{
    public static bool IsEnabled { get; } = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("GANTRY_LONG"));

    /// <summary>Shows that a long run advances. A test's own output is shown only when it fails.</summary>
    public static void Report(string line) =>
        Console.Error.WriteLine($"{TimeProvider.System.GetUtcNow():HH:mm:ss} {line}");
}
