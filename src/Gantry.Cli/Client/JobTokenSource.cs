using System.Buffers.Text;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Model.Threading;

namespace Gantry.Cli.Client;

/// <summary>Renews the JWT of a job of GitHub Actions, which lasts only five minutes.</summary>
/// <param name="requestUrl">Where the job gets its tokens.</param>
/// <param name="requestToken">The job's credential for that address.</param>
internal sealed class JobTokenSource(JobTokenSource.Jwt first, string requestUrl, string requestToken)
{
    /// <summary>The server ends a request when its token expires, so each should begin with a fresh one.</summary>
    private static readonly TimeSpan MinLifetime = TimeSpan.FromMinutes(4);

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private volatile Jwt _current = first;
    private volatile bool _isFromAnotherIssuer;

    /// <returns>Null unless the token is a JWT, and the job may request tokens.</returns>
    public static JobTokenSource? Find(string? token, Func<string, string?> getVariable)
    {
        var url = getVariable("ACTIONS_ID_TOKEN_REQUEST_URL");
        var requestToken = getVariable("ACTIONS_ID_TOKEN_REQUEST_TOKEN");
        if (string.IsNullOrEmpty(url) || string.IsNullOrEmpty(requestToken))
            return null;
        return Jwt.TryParse(token) is { } jwt ? new JobTokenSource(jwt, url, requestToken) : null;
    }

    /// <summary>Returns the token for the next request. If no new one can be had, the old one may still be valid.</summary>
    public async Task<string> GetAsync(TimeProvider time, Action<string>? warn, CancellationToken ct)
    {
        var current = _current;
        if (_isFromAnotherIssuer || current.ExpiresAt - time.GetUtcNow() >= MinLifetime)
            return current.Text;

        try
        {
            var renewed = await TimeoutRunner.RunAsync(
                Timeout,
                time,
                token => RequestAsync(current.Audience, token),
                ct
            );

            // The job may have exchanged its token for one of another provider, and must keep that identity.
            _isFromAnotherIssuer = renewed.Issuer != current.Issuer || renewed.Subject != current.Subject;
            if (!_isFromAnotherIssuer)
                _current = renewed;
        }
        catch (Exception ex) when (ex is HttpRequestException or TimeoutException or JsonException or FormatException)
        {
            warn?.Invoke($"Cannot renew the token of this job, which expires at {current.ExpiresAt:u}: {ex.Message}");
        }

        return _current.Text;
    }

    private async Task<Jwt> RequestAsync(string audience, CancellationToken ct)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", requestToken);

        // The address has a query already. source: GitHub, "OpenID Connect reference"
        var answer = await http.GetStringAsync(new Uri($"{requestUrl}&audience={Uri.EscapeDataString(audience)}"), ct);
        return Jwt.TryParse((JsonNode.Parse(answer) as JsonObject)?["value"]?.ToString())
            ?? throw new FormatException("The answer has no token.");
    }

    /// <summary>A token, and the claims that its renewal needs. They are not verified.</summary>
    internal sealed record Jwt(string Text, string Issuer, string Subject, string Audience, DateTimeOffset ExpiresAt)
    {
        public static Jwt? TryParse(string? text)
        {
            if (text?.Split('.') is not [_, var payload, _])
                return null;
            try
            {
                var claims = JsonElement.Parse(Base64Url.DecodeFromChars(payload));
                var audience = claims.GetProperty("aud");
                return new Jwt(
                    text,
                    $"{claims.GetProperty("iss")}",
                    $"{claims.GetProperty("sub")}",
                    $"{(audience.ValueKind == JsonValueKind.Array ? audience.EnumerateArray().First() : audience)}",
                    DateTimeOffset.FromUnixTimeSeconds(claims.GetProperty("exp").GetInt64())
                );
            }
            catch (Exception ex)
                when (ex
                        is FormatException
                            or JsonException
                            or KeyNotFoundException
                            or InvalidOperationException
                            or ArgumentException
                )
            {
                return null;
            }
        }

        // A record would print the token.
        public override string ToString() => $"{Subject} of {Issuer}";
    }
}
