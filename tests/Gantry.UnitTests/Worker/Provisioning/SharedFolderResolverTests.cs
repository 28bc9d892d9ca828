using Gantry.Model.NodeOperations;
using Gantry.Worker.Provisioning;

namespace Gantry.UnitTests.Worker.Provisioning;

public sealed class SharedFolderResolverTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("gantry-shared-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData(".", "is not below")]
    [InlineData("../other", "is not below")]
    [InlineData("ROOT-other/media", "is not below")]
    [InlineData("link/media", "symbolic link")]
    [InlineData("a\"b", "quotes")]
    [InlineData("taken", "overlaps")]
    [InlineData("taken/deep/deeper", "overlaps")]
    public void A_folder_outside_the_allowed_one_or_of_another_export_is_refused(string folder, string reason)
    {
        Directory.CreateSymbolicLink($"{_root}/link", Path.GetTempPath());

        var refusal = Assert.Throws<NodeOperationException>(() =>
            Resolve(folder.Replace("ROOT", _root.FullName, StringComparison.Ordinal))
        );

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_folder_beside_another_export_is_accepted() =>
        Assert.Equal($"{_root}/taken/deep2", Resolve("taken/deep2/"));

    private string Resolve(string folder) =>
        SharedFolderResolver.Resolve(_root.FullName, folder, [new NfsExport("taken", $"{_root}/taken/deep", 1)]);
}
