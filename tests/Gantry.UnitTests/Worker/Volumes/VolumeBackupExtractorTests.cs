using Gantry.Host.Files;
using Gantry.Worker.Volumes.Files;

namespace Gantry.UnitTests.Worker.Volumes;

public sealed class VolumeBackupExtractorTests : IDisposable
{
    private readonly SampleFolder _source = new();
    private readonly SampleFolder _target = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backup_that_is_larger_than_the_buffers_is_extracted()
    {
        using var backup = new MemoryStream(await CreateBackupAsync());

        await VolumeBackupExtractor.RunAsync(backup, _target.Path, Ct);

        Assert.Equal(_source.Describe(), _target.Describe());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(156)]
    [InlineData(3_000_000)]
    public async Task Damage_is_reported_as_such_also_if_the_extraction_fails_first(int offset)
    {
        var bytes = await CreateBackupAsync();
        bytes[offset] ^= 0x55;
        using var backup = new MemoryStream(bytes);

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() =>
            VolumeBackupExtractor.RunAsync(backup, _target.Path, Ct)
        );

        Assert.Equal("The backup is damaged: its content does not match its checksum.", refusal.Message);
    }

    [Fact]
    public async Task Half_a_backup_is_refused()
    {
        using var backup = new MemoryStream((await CreateBackupAsync())[..3_000_000]);

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() =>
            VolumeBackupExtractor.RunAsync(backup, _target.Path, Ct)
        );

        Assert.Equal("This is not a Gantry volume backup, or it is incomplete.", refusal.Message);
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    private async Task<byte[]> CreateBackupAsync()
    {
        _source.Run(
            "mkdir -p a/b a/c d && echo x | tee a/b/one a/c/two d/three && head -c 6000000 /dev/urandom >a/large && touch -d 2001-02-03 a/b/one"
        );
        using var root = FolderHandle.Open(_source.Path);
        using var backup = new MemoryStream();
        await FolderTarWriter.PipeAsync(root, tar => VolumeArchiveChecksum.SealAsync(tar, backup, Ct), Ct);
        return backup.ToArray();
    }
}
