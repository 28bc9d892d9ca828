namespace Gantry.SystemTests.Testing;

/// <summary>Generates unique stack names, so that networks left by an aborted run do not affect the next run.</summary>
internal static class RandomStack
{
    public static string CreateName(string description) => $"{description}-{Path.GetRandomFileName()[..6]}";
}
