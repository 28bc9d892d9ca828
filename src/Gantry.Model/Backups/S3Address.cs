namespace Gantry.Model.Backups;

/// <summary>An object or a prefix in S3 storage.</summary>
/// <param name="Url"><c>s3://BUCKET/KEY</c>; the key is optional for a prefix.</param>
/// <param name="Endpoint">The URL of the S3 server.</param>
public sealed record S3Address(string Url, string Endpoint, string Region)
{
    public const string Scheme = "s3://";

    /// <returns>What is wrong; null if the location is valid.</returns>
    public string? Validate()
    {
        if (!Url.StartsWith(Scheme, StringComparison.Ordinal) || Split().Bucket.Length == 0)
            return $"{Url} is not a valid S3 URL. Use s3://BUCKET/KEY.";
        return Uri.TryCreate(Endpoint, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? null
            : $"'{Endpoint}' is not a valid URL of an S3 server. Use https://HOST[:PORT].";
    }

    /// <summary>Returns the parts of the URL. The key may be empty.</summary>
    public (string Bucket, string Key) Split()
    {
        var parts = Url[Scheme.Length..].Split('/', 2);
        return (parts[0], parts.ElementAtOrDefault(1) ?? "");
    }
}
