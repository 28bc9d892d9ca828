using Gantry.Compose.Projects;
using Gantry.Testing;

namespace Gantry.UnitTests.Compose;

public sealed class GitIgnoreReaderTests
{
    [Theory]
    [InlineData("*.db\r\n# a\n", "!keep.db")]
    [InlineData("/app/up/*\n!keep.*", "")]
    [InlineData("up/\na/", "!up/keep.db")]
    [InlineData("app/**/a\n/b.db", "*.d[bc]\n!/b.db")]
    [InlineData("**/up/**\n!a", "/a")]
    public async Task It_ignores_what_git_ignores(string outer, string inner)
    {
        string[] paths = ["a", "b.db", "up/a", "up/b.db", "up/keep.db", "up/x/a"];
        await using var git = await GitServer.StartAsync();
        await git.CommitAsync(
            "rules",
            [(".gitignore", outer), ("app/.gitignore", inner), .. paths.Select(path => ($"app/{path}", ""))]
        );

        var rules = GitIgnoreReader.Read(git.GetPath(""), git.GetPath("app"), tree: null)!;

        Assert.Equal(
            (await git.RunAsync($"cd app; git check-ignore {string.Join(' ', paths)}")).Split('\n'),
            paths.Where(path => rules.Ignores(path, isFolder: false))
        );
    }
}
