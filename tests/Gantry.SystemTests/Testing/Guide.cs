using System.Runtime.CompilerServices;

namespace Gantry.SystemTests.Testing;

/// <summary>The code blocks of the guides in docs/.</summary>
internal static class Guide
{
    public static string Read(string file) => File.ReadAllText(Path.Combine(GetFolder(), file));

    /// <summary>Returns the blocks of one language below a heading, in order.</summary>
    public static List<string> ReadBlocks(string file, string heading, string language)
    {
        var section = Read(file)
            .Split("\n## ")
            .Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal));
        var blocks = section.Split($"```{language}\n").Skip(1).Select(text => text.Split("```")[0]).ToList();
        Assert.NotEmpty(blocks);
        return blocks;
    }

    public static string ReadScript(string file, string heading) => string.Join('\n', ReadBlocks(file, heading, "sh"));

    public static string GetFolder() => FindFolder();

    private static string FindFolder([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(here, "..", "..", "..", "..", "docs"));
}
