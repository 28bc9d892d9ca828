using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Model.ProjectFiles;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.ProjectFiles;

/// <summary>An entry is <c>PATH OWNER MODE [CONTENT]</c>, and a folder without content. Only <c>db</c> has data.</summary>
public sealed class CheckoutAccessTests
{
    [Theory]
    [InlineData("a 1 664 x", "a 2 644 x", null, "a 1 664")]
    [InlineData("a 1 664 x", "a 2 600 x", null, "a 1 600")]
    [InlineData("a 1 664 x", "a 2 755", null, "a 2 755")]
    [InlineData("db 1 700", "db 2 755", null, "db 1 700")]
    [InlineData("web 1 700", "web 2 755", null, "web 1 755")]
    [InlineData("db 1 600 x", "db 2 644 x", null, "db 1 644")]
    [InlineData("web 1 755", "web 2 755, web/a 2 644 x, web/b 3 644 x", null, "web 1 755, web/a 1 644, web/b 3 644")]
    // To replace a file by the same content can only be meant for its owner and mode.
    [InlineData("a 1 664 x, b 1 664 x", "a 2 644 x, b 2 644 y", "a", "a 2 644, b 1 664")]
    [InlineData("a 1 664 x", "a 2 644 y", "a", "a 1 664")]
    public void Another_checkout_changes_only_the_access_that_its_user_has_chosen(
        string previous,
        string sent,
        string? replaced,
        string expected
    )
    {
        var files = CheckoutAccess.Inherit(
            Parse(sent),
            new ProjectTree(Parse(previous)),
            replaced is null ? [] : [replaced],
            path => path == "db"
        );

        Assert.Equal(
            expected,
            string.Join(", ", files.Select(file => $"{file.Path} {file.User} {Convert.ToString(file.Mode, 8)}"))
        );
    }

    private static List<ProjectFile> Parse(string entries) =>
        [
            .. SampleState
                .ParseEntries(entries)
                .Select(words => new ProjectFile(words[0])
                {
                    User = Convert.ToUInt32(words[1], 10),
                    Mode = Convert.ToInt32(words[2], 8),
                    IsFolder = words.Length == 3,
                    Chunks = words[3..],
                }),
        ];
}
