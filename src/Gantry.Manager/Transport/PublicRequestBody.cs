using System.Security.Cryptography;
using Gantry.Http;
using Gantry.Model.Threading;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Transport;

/// <summary>Reads the body of a request whose sender is not known yet.</summary>
internal static class PublicRequestBody
{
    private const int BufferBytes = 16 << 10;

    /// <summary>Kestrel's minimum data rate is an average, so a fast start would buy an hour of silence.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Memory grows with what arrives, whatever length the client has announced.</summary>
    /// <exception cref="ApiProblemException">The body is too large.</exception>
    /// <exception cref="BadHttpRequestException">The body has not arrived in time.</exception>
    public static Task<byte[]> ReadAsync(HttpContext http, int maxBytes, TimeProvider time) =>
        ConsumeAsync(http, maxBytes, time, ct => CopyAsync(http.Request, ct));

    /// <summary>Returns the hash of the body, and keeps none of it in memory.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public static Task<byte[]> HashAsync(HttpContext http, IncrementalHash hash, int maxBytes, TimeProvider time) =>
        ConsumeAsync(http, maxBytes, time, ct => AppendAsync(http, hash, ct));

    private static async Task<byte[]> ConsumeAsync(
        HttpContext http,
        int maxBytes,
        TimeProvider time,
        Func<CancellationToken, Task<byte[]>> consume
    )
    {
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = maxBytes;
        try
        {
            return await TimeoutRunner.RunAsync(Timeout, time, consume, http.RequestAborted);
        }
        catch (BadHttpRequestException ex) when (ex.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw ApiProblemFactory.CreateTooLarge($"The body is larger than the limit of {maxBytes >> 10} KiB.");
        }
        catch (IOException ex) when (ex is not BadHttpRequestException)
        {
            // The client has reset the connection. As a failure of the server, each such request would fill the log.
            http.Abort();
            throw new BadHttpRequestException("The request body is incomplete.", ex);
        }
        catch (TimeoutException)
        {
            throw new BadHttpRequestException(
                $"The request body did not arrive within {Timeout.TotalSeconds:0} s.",
                StatusCodes.Status408RequestTimeout
            );
        }
    }

    private static async Task<byte[]> CopyAsync(HttpRequest request, CancellationToken ct)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, ct);
        return body.ToArray();
    }

    private static async Task<byte[]> AppendAsync(HttpContext http, IncrementalHash hash, CancellationToken ct)
    {
        var buffer = new byte[BufferBytes];
        while (await http.Request.Body.ReadAsync(buffer, ct) is > 0 and var count)
        {
            hash.AppendData(buffer, 0, count);
            ConnectionBudget.ReportProgress(http, BufferBytes);
        }

        return hash.GetHashAndReset();
    }
}
