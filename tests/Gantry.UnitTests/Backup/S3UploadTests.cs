using System.Security.Cryptography;
using Gantry.Backup.Storage;
using Gantry.Model.Backups;
using Gantry.Testing;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Backup;

/// <summary>What providers of S3 storage require of the parts of an upload.</summary>
public sealed class S3UploadTests
{
    private const int Mebibyte = 1 << 20;

    private readonly List<(long? Bytes, string Announced, string Computed)> _parts = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0, new[] { 0 })]
    [InlineData(64, new[] { 64 })]
    [InlineData(130, new[] { 64, 64, 2 })]
    public async Task All_parts_but_the_last_have_one_size_as_R2_requires(int mebibytes, int[] parts)
    {
        await UploadAsync(mebibytes * Mebibyte);

        Assert.Equal(parts.Select(size => (long?)size * Mebibyte), _parts.Select(part => part.Bytes));
    }

    [Fact]
    public async Task A_part_has_the_checksum_that_a_bucket_with_Object_Lock_requires()
    {
        await UploadAsync(1000);

        var part = Assert.Single(_parts);
        Assert.Equal(part.Computed, part.Announced);
    }

    private async Task UploadAsync(int bytes)
    {
        await using var server = await LoopbackServer.StartAsync(ServeAsync);
        using var storage = new S3BackupStorage(
            new S3Address("s3://backups", server.Url, "us-east-1"),
            new S3Credentials("key", "secret")
        );
        var piece = new byte[3_333_333];
        await storage.WriteAsync(
            "archive",
            async archive =>
            {
                for (var left = bytes; left > 0; left -= piece.Length)
                    await archive.WriteAsync(piece.AsMemory(0, Math.Min(left, piece.Length)), Ct);
            },
            Ct
        );
    }

    private async Task ServeAsync(HttpContext http)
    {
        var request = http.Request;
        if (!HttpMethods.IsPut(request.Method))
        {
            await http.Response.WriteAsync("<Result><UploadId>1</UploadId></Result>", http.RequestAborted);
            return;
        }

#pragma warning disable CA5351 // The protocol prescribes it.
        var hash = await MD5.HashDataAsync(request.Body, http.RequestAborted);
#pragma warning restore CA5351
        _parts.Add((request.ContentLength, $"{request.Headers.ContentMD5}", Convert.ToBase64String(hash)));
        http.Response.Headers.ETag = $"\"{Convert.ToHexStringLower(hash)}\"";
    }
}
