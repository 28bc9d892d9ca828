using System.Diagnostics;
using Gantry.Compose.Projects;
using Gantry.Model.ProjectFiles;

namespace Gantry.UnitTests.Domain;

public sealed class PathPatternTests
{
    private static readonly string[] Elements =
    [
        "a",
        "b",
        "c",
        "*",
        "?",
        "[ab]",
        "[!a]",
        "[^b]",
        "[b-c]",
        "\\a",
        "/",
        "/**/",
    ];

    [Theory]
    [InlineData("*.py[cod]", "app.pyc", true)]
    [InlineData("*.py[cod]", "app.pyi", false)]
    [InlineData("[a-c]/**/x", "b/1/2/x/y", true)]
    [InlineData("[^a-c]", "b", false)]
    [InlineData("[!a-c]", "d", false)]
    [InlineData("[unclosed", "u", false)]
    public void A_class_in_a_dockerignore_file_matches_only_its_characters(
        string pattern,
        string path,
        bool isExcluded
    ) => Assert.Equal(isExcluded, new DockerIgnoreFile([pattern]).Excludes(path));

    [Fact]
    public async Task Generated_patterns_ignore_what_git_ignores()
    {
        var random = new Random(1);
        var folder = Directory.CreateTempSubdirectory();
        try
        {
            await RunGitAsync(folder, "init", "-q");
            string[] paths = [.. Enumerable.Range(0, 100).Select(_ => CreatePath(random)).Distinct()];
            for (var round = 0; round < 100; round++)
            {
                var pattern = string.Concat(random.GetItems(Elements, random.Next(1, 5))).TrimEnd('/');
                if (pattern.Contains("//", StringComparison.Ordinal) || pattern.Split('/').Any(HasInnerStars))
                    continue;

                await File.WriteAllTextAsync(
                    Path.Combine(folder.FullName, ".gitignore"),
                    pattern,
                    TestContext.Current.CancellationToken
                );
                var rules = new GitIgnoreRules("", new Dictionary<string, string> { [""] = pattern });
                var ignored = paths.Where(path => rules.Ignores(path, isFolder: false)).Select(path => $"{path}\n");

                Assert.Equal(
                    (pattern, await RunGitAsync(folder, ["check-ignore", .. paths])),
                    (pattern, string.Concat(ignored))
                );
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    // Versions of git differ in what two stars mean beside other characters.
    private static bool HasInnerStars(string part) => part != "**" && part.Contains("**", StringComparison.Ordinal);

    private static string CreatePath(Random random) =>
        string.Join(
            '/',
            Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.GetString("abc", random.Next(1, 3)))
        );

    private static async Task<string> RunGitAsync(DirectoryInfo folder, params string[] arguments)
    {
        using var git = Process.Start(
            new ProcessStartInfo("git", arguments) { WorkingDirectory = folder.FullName, RedirectStandardOutput = true }
        )!;
        return await git.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}
