using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>A backup that is kept as an object in S3 storage, of Amazon or another provider.</summary>
internal sealed class S3BackupClient : IDisposable
{
    public const string Scheme = "s3://";

    private readonly AmazonS3Client _s3;
    private readonly string _bucket;
    private readonly string _key;

    /// <param name="place"><c>s3://BUCKET/KEY</c></param>
    /// <param name="endpoint">The server's URL; null uses the environment variables, or else Amazon S3.</param>
    /// <param name="getVariable">Returns the value of an environment variable.</param>
    /// <exception cref="CliException">
    /// The location is invalid, or the variables with the access key are missing.
    /// </exception>
    public S3BackupClient(string place, string? endpoint, Func<string, string?> getVariable)
    {
        if (place[Scheme.Length..].Split('/', 2) is not [{ Length: > 0 } bucket, { Length: > 0 } key])
            throw CliException.CreateUsageError($"{place} is not a valid S3 URL. Use s3://BUCKET/KEY.");
        if (
            getVariable("AWS_ACCESS_KEY_ID") is not { Length: > 0 } id
            || getVariable("AWS_SECRET_ACCESS_KEY") is not { Length: > 0 } secret
        )
            throw CliException.CreateUsageError(
                $"No S3 access key is set for {place}.",
                "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
            );
        var region = getVariable("AWS_REGION") ?? getVariable("AWS_DEFAULT_REGION") ?? "us-east-1";
        var server = endpoint
            ?? getVariable("AWS_ENDPOINT_URL_S3")
            ?? getVariable("AWS_ENDPOINT_URL")
            ?? $"https://s3.{region}.amazonaws.com";
        if (!Uri.TryCreate(server, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            throw CliException.CreateUsageError(
                $"'{server}' is not a valid URL of an S3 server.",
                "Use https://HOST[:PORT]."
            );

        AWSCredentials credentials = getVariable("AWS_SESSION_TOKEN") is { Length: > 0 } token
            ? new SessionAWSCredentials(id, secret, token)
            : new BasicAWSCredentials(id, secret);

        // Not every provider supports buckets in host names, or Amazon's newer checksums. Backups have their own.
        var config = new AmazonS3Config
        {
            ServiceURL = server,
            AuthenticationRegion = region,
            ForcePathStyle = true,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        (_s3, _bucket, _key) = (new AmazonS3Client(credentials, config), bucket, key);
    }

    /// <summary>Writes the object. An earlier one stays if this fails.</summary>
    /// <exception cref="CliException">The storage refuses the upload, or cannot be reached.</exception>
    public async Task WriteAsync(Func<Stream, Task> write, CancellationToken ct)
    {
        var uploadId = (await TranslateErrorsAsync(_s3.InitiateMultipartUploadAsync(_bucket, _key, ct))).UploadId;
        try
        {
            await using var parts = new S3MultipartUpload(
                (number, part) => UploadPartAsync(uploadId, number, part, ct)
            );
            await write(parts);
            var request = new CompleteMultipartUploadRequest
            {
                BucketName = _bucket,
                Key = _key,
                UploadId = uploadId,
                PartETags = [.. (await parts.EndAsync()).Select((tag, index) => new PartETag(index + 1, tag))],
            };
            await TranslateErrorsAsync(_s3.CompleteMultipartUploadAsync(request, ct));
        }
        catch
        {
            // The provider keeps and bills the parts until the upload is aborted.
            await TranslateErrorsAsync(_s3.AbortMultipartUploadAsync(_bucket, _key, uploadId, CancellationToken.None));
            throw;
        }
    }

    /// <exception cref="CliException">There is no such object, or the storage cannot be reached.</exception>
    public async Task<Stream> OpenAsync(CancellationToken ct) =>
        (await TranslateErrorsAsync(_s3.GetObjectAsync(_bucket, _key, ct))).ResponseStream;

    public void Dispose() => _s3.Dispose();

    /// <returns>The ETag of the part.</returns>
    private async Task<string> UploadPartAsync(string uploadId, int number, Stream part, CancellationToken ct)
    {
        var request = new UploadPartRequest
        {
            BucketName = _bucket,
            Key = _key,
            UploadId = uploadId,
            PartNumber = number,
            InputStream = part,
            UseChunkEncoding = false,
        };
        return (await TranslateErrorsAsync(_s3.UploadPartAsync(request, ct))).ETag;
    }

    private async Task<T> TranslateErrorsAsync<T>(Task<T> call)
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
            throw new CliException(
                ExitCode.Error,
                $"The S3 request for {Scheme}{_bucket}/{_key} failed: {ex.Message.TrimEnd('.')}.",
                "Check the S3 URL, the access key and the region (AWS_REGION).",
                ex
            );
        }
    }
}
