using System.Formats.Tar;
using Gantry.Testing;
using Gantry.Worker.Volumes.Files;

namespace Gantry.UnitTests.Worker.Volumes;

/// <summary>The archive of a volume backup, against Gantry itself and against GNU tar.</summary>
public sealed class FolderTarTests : IDisposable
{
    private const string TarOptions = "--numeric-owner --xattrs --xattrs-include='*' --warning=no-unknown-keyword";

    private readonly SampleFolder _source = new();
    private readonly SampleFolder _target = new();
    private readonly SampleFolder _archives = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Archive => Path.Combine(_archives.Path, "backup.tar");

    [Fact]
    [Trait(Needs.Name, Needs.Root)]
    public void Owners_modes_links_attributes_and_holes_survive_a_backup_and_a_restore()
    {
        _source.Run(SampleFolder.Everything);

        WriteArchive();
        Extract();

        Assert.Contains("has holes", _source.Describe(), StringComparison.Ordinal);
        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Fact]
    [Trait(Needs.Name, Needs.Root)]
    public void GNU_tar_extracts_a_backup()
    {
        _source.Run(SampleFolder.Everything);

        WriteArchive();
        _target.Run($"tar {TarOptions} -xf {Archive} --transform 's,^volume,.,S' --delay-directory-restore");

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Fact]
    [Trait(Needs.Name, Needs.Root)]
    public void An_archive_by_GNU_tar_is_restored()
    {
        _source.Run(SampleFolder.Everything);

        _source.Run($"tar {TarOptions} --posix --sparse -cf {Archive} --transform 's,^\\.,volume,S' .");
        Extract();

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Theory]
    [InlineData("volume/../note")]
    [InlineData("other/note")]
    [InlineData("volume/link/note")]
    [Trait(Needs.Name, Needs.Root)]
    public void An_entry_outside_of_the_volume_is_refused(string name)
    {
        using (var writer = new TarWriter(File.Create(Archive)))
        {
            writer.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "volume/link") { LinkName = _source.Path });
            writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name));
        }

        Assert.Throws<InvalidDataException>(Extract);
        Assert.Equal("", _source.Run("ls -A"));
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
        _archives.Dispose();
    }

    private void WriteArchive()
    {
        using var root = FolderHandle.Open(_source.Path);
        using var archive = File.Create(Archive);
        new FolderTarWriter(archive).Write(root, Ct);
    }

    private void Extract()
    {
        using var root = FolderHandle.Open(_target.Path);
        using var archive = File.OpenRead(Archive);
        new FolderTarReader(archive).Extract(root, Ct);
    }
}
