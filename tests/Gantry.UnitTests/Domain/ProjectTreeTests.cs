using System.Text;
using Gantry.Model.ProjectFiles;

namespace Gantry.UnitTests.Domain;

public sealed class ProjectTreeTests
{
    // Another byte would change the digest, and replace every task that mounts project files.
    [Fact]
    public void The_stored_form_stays()
    {
        var tree = new ProjectTree([
            new()
            {
                IsFolder = true,
                IsTracked = true,
                Mode = 493,
            },
            new("ü <a>")
            {
                Mode = 420,
                User = 1,
                Group = 2,
                Chunks = ["sha256:00"],
            },
            new("link") { LinkTarget = "a" },
        ]);

        Assert.Equal(
            """{"files":[{"path":"","isFolder":true,"mode":493,"chunks":[]},{"path":"\u00FC \u003Ca\u003E","mode":420,"user":1,"group":2,"chunks":["sha256:00"]},{"path":"link","linkTarget":"a","chunks":[]}]}""",
            Encoding.UTF8.GetString(tree.ToBytes())
        );
    }
}
