using Gantry.UnitTests.Architecture;

namespace Gantry.UnitTests.Testing;

/// <summary>A file in the repository that a test generates. <c>UPDATE=1</c> rewrites it.</summary>
internal static class GeneratedFile
{
    /// <param name="path">An absolute path, or a path relative to the root of the repository.</param>
    public static void AssertIsCurrent(string path, string text)
    {
        var file = Path.Combine(SourceTreeTests.Root(), path);
        if (Environment.GetEnvironmentVariable("UPDATE") == "1")
            File.WriteAllText(file, text);
        Assert.Equal(File.ReadAllText(file), text);
    }
}
