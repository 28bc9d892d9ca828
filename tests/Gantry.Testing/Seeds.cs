namespace Gantry.Testing;

/// <summary>The seeds of tests that generate their input.</summary>
public static class Seeds
{
    /// <summary><c>GANTRY_SEEDS</c> has the first seed, their number, and optionally the distance between them.</summary>
    /// <param name="fallback">In the same format.</param>
    public static IEnumerable<int> FromEnvironment(string fallback)
    {
        var numbers = Array.ConvertAll(
            (Environment.GetEnvironmentVariable("GANTRY_SEEDS") ?? fallback).Split(' '),
            int.Parse
        );
        var distance = numbers.Length > 2 ? numbers[2] : 1;
        return Enumerable.Range(0, numbers[1]).Select(index => numbers[0] + (index * distance));
    }
}
