using System.Formats.Tar;
using Gantry.Host.Files;

namespace Gantry.UnitTests.Domain;

/// <summary>Archives from containers and repositories.</summary>
public sealed class TarExtractorTests : IDisposable
{
    private readonly WorkFolder _folder = new("tar");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("top/../file")]
    [InlineData("other/file")]
    [InlineData("top/link/file")]
    public async Task An_entry_outside_the_folders_of_the_archive_is_refused(string name)
    {
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            ExtractAsync(new PaxTarEntry(TarEntryType.SymbolicLink, "top/link") { LinkName = ".." }, CreateFile(name))
        );

        Assert.False(File.Exists(_folder.GetPath("file")));
    }

    [Fact]
    public async Task A_link_is_replaced_instead_of_followed_and_a_folder_is_never_replaced()
    {
        var outside = _folder.Write("outside", "kept");
        var inner = _folder.Write("target/folder/inner", "kept");
        File.CreateSymbolicLink(_folder.GetPath("target/link"), outside);

        await Assert.ThrowsAsync<IOException>(() => ExtractAsync(CreateFile("top/link"), CreateFile("top/folder")));

        Assert.Equal(
            ["kept", "kept", "new"],
            new[] { outside, inner, _folder.GetPath("target/link") }.Select(File.ReadAllText)
        );
    }

    private static PaxTarEntry CreateFile(string name) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream("new"u8.ToArray()) };

    private async Task ExtractAsync(params TarEntry[] entries)
    {
        var (archive, ct) = (new MemoryStream(), TestContext.Current.CancellationToken);
        await using (var writer = new TarWriter(archive, leaveOpen: true))
        {
            foreach (var entry in entries.Prepend(new PaxTarEntry(TarEntryType.Directory, "top/")))
                await writer.WriteEntryAsync(entry, ct);
        }

        archive.Position = 0;
        await using var reader = new TarReader(archive);
        await new TarExtractor(_folder.GetPath("target")).ExtractAsync(
            reader,
            (await reader.GetNextEntryAsync(copyData: false, ct))!,
            ct
        );
    }
}
