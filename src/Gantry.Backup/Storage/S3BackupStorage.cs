using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Gantry.Model.Backups;

namespace Gantry.Backup.Storage;

/// <summary>Keeps backups in S3 storage, of Amazon or another provider.</summary>
public sealed class S3BackupStorage : IBackupStorage, IDisposable
{
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(5);

    private readonly AmazonS3Client _s3;
    private readonly string _bucket;
    private readonly string _prefix;

    /// <param name="location">Must be valid. The empty path stands for the object that it names itself.</param>
    public S3BackupStorage(S3Address location, S3Credentials credentials)
    {
        // Not every provider supports buckets in host names, or Amazon's newer checksums. Backups have their own.
        var config = new AmazonS3Config
        {
            ServiceURL = location.Endpoint,
            AuthenticationRegion = location.Region,
            ForcePathStyle = true,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        _s3 = credentials.SessionToken is { Length: > 0 } token
            ? new AmazonS3Client(credentials.AccessKeyId, credentials.SecretAccessKey, token, config)
            : new AmazonS3Client(credentials.AccessKeyId, credentials.SecretAccessKey, config);
        (_bucket, _prefix) = location.Split();
    }

    public string GetLocation(string path) => $"{S3Address.Scheme}{_bucket}/{GetKey(path)}";

    /// <summary>Creates the bucket, unless it exists.</summary>
    /// <exception cref="BackupException">The server cannot be reached, or refuses.</exception>
    public async Task EnsureBucketAsync(CancellationToken ct)
    {
        var existing = (await TranslateErrorsAsync("", _s3.ListBucketsAsync(ct))).Buckets ?? [];
        if (!existing.Exists(bucket => bucket.BucketName == _bucket))
            await TranslateErrorsAsync("", _s3.PutBucketAsync(_bucket, ct));
    }

    public async Task WriteAsync(string path, Func<Stream, Task> write, CancellationToken ct)
    {
        var key = GetKey(path);
        var uploadId = (await TranslateErrorsAsync(path, _s3.InitiateMultipartUploadAsync(_bucket, key, ct))).UploadId;
        try
        {
            await using var parts = new S3MultipartUpload(
                (number, part) => UploadPartAsync(path, uploadId, number, part, ct)
            );
            await write(parts);
            var request = new CompleteMultipartUploadRequest
            {
                BucketName = _bucket,
                Key = key,
                UploadId = uploadId,
                PartETags = [.. (await parts.EndAsync()).Select((tag, index) => new PartETag(index + 1, tag))],
            };
            await TranslateErrorsAsync(path, _s3.CompleteMultipartUploadAsync(request, ct));
        }
        catch
        {
            // The provider keeps and bills the parts until the upload is aborted.
            using var abortCts = new CancellationTokenSource(AbortTimeout);
            Task aborting = _s3.AbortMultipartUploadAsync(_bucket, key, uploadId, abortCts.Token);
            await aborting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    public async Task<Stream> OpenAsync(string path, CancellationToken ct) =>
        (await TranslateErrorsAsync(path, _s3.GetObjectAsync(_bucket, GetKey(path), ct))).ResponseStream;

    /// <param name="range">The value of an HTTP Range header; null for the whole object.</param>
    /// <returns>With the value of the Content-Range header, if it is a part. Null if there is no such object.</returns>
    public async Task<(Stream Content, long Bytes, string? Range)?> FindPartAsync(
        string path,
        string? range,
        CancellationToken ct
    )
    {
        var request = new GetObjectRequest
        {
            BucketName = _bucket,
            Key = GetKey(path),
            ByteRange = range is null ? null : new ByteRange(range),
        };
        try
        {
            var found = await TranslateErrorsAsync(path, _s3.GetObjectAsync(request, ct));
            return (found.ResponseStream, found.ContentLength, found.ContentRange);
        }
        catch (BackupException ex) when (ex.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.NotFound })
        {
            return null;
        }
    }

    public Task<IReadOnlyList<StoredBackup>> ListAsync(string folder, CancellationToken ct) =>
        ListAsync(
            folder,
            delimiter: null,
            (page, prefix) =>
                page.S3Objects?.Select(item => new StoredBackup(
                    $"{folder}/{item.Key[prefix.Length..]}".TrimStart('/'),
                    item.Size ?? 0
                )),
            ct
        );

    public Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct) =>
        ListAsync(
            folder,
            delimiter: "/",
            (page, prefix) => page.CommonPrefixes?.Select(key => key[prefix.Length..].TrimEnd('/')),
            ct
        );

    public Task DeleteAsync(string path, CancellationToken ct) =>
        TranslateErrorsAsync(path, _s3.DeleteObjectAsync(_bucket, GetKey(path), ct));

    public void Dispose() => _s3.Dispose();

    private string GetKey(string path) =>
        path.Length == 0 || _prefix.Length == 0 ? _prefix + path : $"{_prefix.TrimEnd('/')}/{path}";

    private async Task<IReadOnlyList<T>> ListAsync<T>(
        string folder,
        string? delimiter,
        Func<ListObjectsV2Response, string, IEnumerable<T>?> read,
        CancellationToken ct
    )
    {
        var items = new List<T>();
        var prefix = GetKey(folder).TrimEnd('/') is [_, ..] key ? $"{key}/" : "";
        var request = new ListObjectsV2Request
        {
            BucketName = _bucket,
            Prefix = prefix,
            Delimiter = delimiter,
        };
        do
        {
            var page = await TranslateErrorsAsync(folder, _s3.ListObjectsV2Async(request, ct));
            items.AddRange(read(page, prefix) ?? []);
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        } while (request.ContinuationToken is not null);
        return items;
    }

    /// <returns>The ETag of the part.</returns>
    private async Task<string> UploadPartAsync(
        string path,
        string uploadId,
        int number,
        Stream part,
        CancellationToken ct
    )
    {
#pragma warning disable CA5351 // A bucket with Object Lock requires a checksum, and this is the one that all providers know.
        var checksum = await MD5.HashDataAsync(part, ct);
#pragma warning restore CA5351
        part.Position = 0;
        var request = new UploadPartRequest
        {
            BucketName = _bucket,
            Key = GetKey(path),
            UploadId = uploadId,
            PartNumber = number,
            InputStream = part,
            MD5Digest = Convert.ToBase64String(checksum),
            UseChunkEncoding = false,
        };
        return (await TranslateErrorsAsync(path, _s3.UploadPartAsync(request, ct))).ETag;
    }

    private async Task<T> TranslateErrorsAsync<T>(string path, Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception ex)
            when (ex
                    is AmazonServiceException
                        or AmazonClientException
                        or HttpRequestException
                        or IOException
                        or TimeoutException
            )
        {
            throw new BackupException(
                $"The S3 request for {GetLocation(path)} failed: {ex.Message.TrimEnd('.')}. Check the S3 URL, the access key and the region (AWS_REGION).",
                ex
            );
        }
    }
}
