using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Asks an ACME server when to renew a certificate (RFC 9773). It needs no account.</summary>
internal sealed class RenewalInfoClient(HttpClient http, Uri directory, TimeProvider time)
{
    private JsonNode? _addresses;

    /// <returns>Null if the certificate does not name the key of its issuer.</returns>
    public static string? FindCertificateId(string chain)
    {
        using var certificate = X509Certificate2.CreateFromPem(chain);
        var issuer = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault();
        return issuer?.KeyIdentifier is { } key
            ? $"{Base64Url.EncodeToString(key.Span)}.{Base64Url.EncodeToString(certificate.SerialNumberBytes.Span)}"
            : null;
    }

    /// <returns>Null if the server offers no renewal information.</returns>
    /// <exception cref="HttpRequestException">The server cannot be reached, or does not know the certificate.</exception>
    public async Task<RenewalSuggestion?> FindSuggestionAsync(string chain, CancellationToken ct)
    {
        _addresses ??= JsonNode.Parse(await http.GetStringAsync(directory, ct));
        if (_addresses?["renewalInfo"]?.ToString() is not { } address || FindCertificateId(chain) is not { } id)
            return null;

        using var response = await http.GetAsync(new Uri($"{address.TrimEnd('/')}/{id}"), ct);
        response.EnsureSuccessStatusCode();
        var window = JsonNode.Parse(await response.Content.ReadAsStringAsync(ct))?["suggestedWindow"]
            ?? throw new AcmeException("The ACME server's response has no suggestedWindow.");
        return new RenewalSuggestion(SelectTime(window, id), ReadRetryAfter(response));
    }

    // Clients spread their renewals over the window. A hash gives the same time at each check.
    private static DateTimeOffset SelectTime(JsonNode window, string id)
    {
        var start = DateTimeOffset.Parse($"{window["start"]}", CultureInfo.InvariantCulture);
        var end = DateTimeOffset.Parse($"{window["end"]}", CultureInfo.InvariantCulture);
        if (end < start)
            throw new AcmeException("The suggested window ends before it starts.");
        var hash = BinaryPrimitives.ReadUInt16BigEndian(SHA256.HashData(Encoding.ASCII.GetBytes(id)));
        return start + ((end - start) / ushort.MaxValue * hash);
    }

    private TimeSpan? ReadRetryAfter(HttpResponseMessage response) =>
        response.Headers.RetryAfter is { } after ? after.Delta ?? after.Date - time.GetUtcNow() : null;
}

/// <param name="RetryAfter">When the server wants to be asked again; null if it does not say.</param>
internal sealed record RenewalSuggestion(DateTimeOffset RenewAt, TimeSpan? RetryAfter);
