using Gantry.Cli.Output;
using Gantry.Model.Backups;

namespace Gantry.Cli.Client;

/// <summary>Reads the S3 settings from the variables that Amazon's own command line uses.</summary>
internal static class S3Environment
{
    /// <param name="endpoint">The server's URL; null uses the variables, or else Amazon S3.</param>
    /// <exception cref="CliException">The location is invalid, or the access key is not set.</exception>
    public static (S3Address Location, S3Credentials Credentials) Read(
        string url,
        string? endpoint,
        Func<string, string?> getVariable
    )
    {
        var region = getVariable("AWS_REGION") ?? getVariable("AWS_DEFAULT_REGION") ?? "us-east-1";
        endpoint ??= getVariable("AWS_ENDPOINT_URL_S3") ?? getVariable("AWS_ENDPOINT_URL");
        var location = new S3Address(url, endpoint ?? $"https://s3.{region}.amazonaws.com", region);
        if (location.Validate() is { } problem)
            throw CliException.CreateUsageError(problem);
        return
            getVariable("AWS_ACCESS_KEY_ID") is { Length: > 0 } id
            && getVariable("AWS_SECRET_ACCESS_KEY") is { Length: > 0 } secret
            ? (location, new S3Credentials(id, secret, getVariable("AWS_SESSION_TOKEN")))
            : throw CliException.CreateUsageError(
                $"No S3 access key is set for {url}.",
                "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
            );
    }
}
