using Gantry.Compose;
using Gantry.Model.Stacks;

namespace Gantry.UnitTests.Compose;

/// <summary>Bundles that a client on Windows sends.</summary>
public sealed class WindowsProjectTests
{
    [Theory]
    [InlineData(@"C:\work\shop")]
    [InlineData(@"\\files\work\shop\")]
    public void The_stack_is_named_after_the_folder(string folder) =>
        Assert.Equal("shop", Assert.IsType<ComposeReadResult.ValidStack>(Read(folder, "/srv/data")).Stack.Name);

    [Theory]
    [InlineData("./data", true)]
    [InlineData("~/data", false)]
    public void Only_a_folder_of_the_project_can_be_mounted(string source, bool isValid) =>
        Assert.Equal(isValid, Read(@"C:\work\shop", source) is ComposeReadResult.ValidStack);

    private static ComposeReadResult Read(string folder, string source)
    {
        var file = new BundleFile("compose.yaml", $"services:\n  web: {{image: nginx, volumes: ['{source}:/data']}}");
        var variables = new Dictionary<string, string> { ["HOME"] = @"C:\Users\ada" };
        return ComposeReader.Read(null, new Bundle([file], [], variables, []) { ProjectDirectory = folder });
    }
}
