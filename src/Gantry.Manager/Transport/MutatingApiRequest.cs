using System.Security.Cryptography;
using System.Text;
using Gantry.Client;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Transport;

/// <summary>
/// A request that changes something. Its body is read completely, because repeated requests are recognized by their
/// bytes.
/// </summary>
internal record MutatingApiRequest(HttpContext Http, ReadOnlyMemory<byte> Body)
{
    private const int MaxKeyLength = 255;
    private const int BufferBytes = 64 * 1024;

    /// <summary>
    /// How much of an oversized body is read and discarded: a client that is disconnected while sending sees a broken
    /// pipe and never reads the error.
    /// </summary>
    private const long MaxDrainedBytes = 2 * RequestParser.MaxBodyBytes;

    private static readonly byte[] Mask = Encoding.UTF8.GetBytes(MaskedValue.Text);

    public CancellationToken Aborted => Http.RequestAborted;

    public bool IsDryRun => Http.GetQueryFlag("dryRun");

    /// <summary>Whether the client prefers a minimal response (RFC 7240).</summary>
    public bool WantsMinimum => Prefers("return=minimal");

    /// <summary>Whether the response must be a <see cref="ChangeReview"/>.</summary>
    public bool WantsReview => IsDryRun && Prefers(ChangeReview.Preference);

    /// <summary>What the route has passed to <see cref="Announce"/>; null if nothing.</summary>
    public ChangeReview? Review => Http.Features.Get<ChangeReview>();

    public Actor Actor => Caller.Actor;

    public RequestContext Context =>
        new(Caller, IsDryRun)
        {
            IsReview = WantsReview,
            AcceptedDangers = Http.GetQueryText(Danger.AcceptParameter)?.Split(',') ?? [],
            FileAnswers = FileAnswer.ParseList(Http.GetQueryText(FileAnswer.Parameter) ?? "")
                ?? throw ApiProblemFactory.CreateInvalidRequest(
                    "Each entry of 'files' must be config:PATH, data:PATH or replace:PATH."
                ),
        };

    /// <exception cref="InvalidOperationException">
    /// The route is public, so there is no caller. Changes are never public.
    /// </exception>
    public Caller Caller => Http.Caller;

    /// <summary>Null when the client sent none.</summary>
    public string? IdempotencyKey
    {
        get
        {
            var key = Http.Request.Headers[FailoverProtocol.IdempotencyKeyHeader].ToString();
            if (key.Length > MaxKeyLength)
                throw ApiProblemFactory.CreateInvalidRequest(
                    $"The Idempotency-Key has {key.Length} characters; the limit is {MaxKeyLength}."
                );
            return key.Length > 0 ? key : null;
        }
    }

    /// <summary>A hash of everything that identifies the request.</summary>
    public string Fingerprint
    {
        get
        {
            var request = Http.Request;
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var head =
                $"{request.Method}\n{request.Path}\n{request.QueryString}\n{request.Headers.IfMatch}\n{request.Headers.IfNoneMatch}\n";
            hash.AppendData(Encoding.UTF8.GetBytes(head));
            hash.AppendData(Body.Span);
            return Convert.ToHexStringLower(hash.GetHashAndReset());
        }
    }

    public StackEtagPrecondition StackCondition => new(IfMatch, MustExist, MustBeNew);

    public ExistencePrecondition ExistenceCondition => new(MustExist, MustBeNew);

    public ServiceEtagPrecondition ServiceCondition => new(GetExpectedRevision("service"));

    public ClusterEtagPrecondition ClusterCondition => new(GetExpectedRevision("cluster"));

    /// <summary>The ETag in <c>If-Match</c>; null when none was given.</summary>
    public string? IfMatch => ParseETag(Http.Request.Headers.IfMatch.ToString());

    /// <summary>Whether the request has <c>If-Match: *</c>.</summary>
    public bool MustExist => Http.Request.Headers.IfMatch.ToString() == "*";

    /// <summary>Whether the request has <c>If-None-Match: *</c>.</summary>
    public bool MustBeNew => Http.Request.Headers.IfNoneMatch.ToString() == "*";

    /// <summary>Refuses <c>If-Match</c> for objects without an ETag, instead of silently ignoring it.</summary>
    public void RejectPrecondition(string subject)
    {
        if (IfMatch is not null)
            throw ApiProblemFactory.CreatePreconditionFailed(
                $"{subject} has no ETag: send the request without If-Match."
            );
    }

    /// <summary>Says what the change does. The client gets it if it <see cref="WantsReview"/>.</summary>
    public void Announce(ChangeReview review) => Http.Features.Set(review);

    /// <summary>Tells the client where to follow work that goes on after the response.</summary>
    public void ReportProgressAt(ApiRequest<ChangeProgress> progress)
    {
        if (!IsDryRun)
            Http.Response.Headers.Append(ChangeProgress.Header, progress.Path);
    }

    public T Read<T>()
    {
        RejectMaskedValue(Body.Span);
        return RequestParser.Read(Body, ApiJsonContext.Get<T>());
    }

    /// <summary>Refuses text that was copied from a masked response, because it would replace the real value.</summary>
    public static void RejectMaskedValue(ReadOnlySpan<byte> text)
    {
        if (text.IndexOf(Mask) >= 0)
            throw ApiProblemFactory.CreateRefused(
                $"The request contains {MaskedValue.Text}, which Gantry shows to viewers in place of a value. Read the value again with the role deployer, or enter the real one."
            );
    }

    /// <summary>Refuses a body on routes that take none, instead of silently ignoring it.</summary>
    public void RejectBody()
    {
        if (Body.Span[Ascii.Trim(Body.Span)] is not ([] or [(byte)'{', (byte)'}']))
            throw ApiProblemFactory.CreateInvalidRequest(
                $"{Http.Request.Method} {Http.Request.Path} does not accept a body; it only uses the path and the headers."
            );
    }

    public static async Task<MutatingApiRequest> ReadAsync(HttpContext http)
    {
        var length = http.Request.ContentLength;
        if (length > MaxDrainedBytes)
            throw CreateTooLargeError();
        if (
            http.Features.Get<Caller>() is not null
            && http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit
        )
            limit.MaxRequestBodySize = MaxDrainedBytes;
        using var body = new MemoryStream((int)Math.Min(length ?? 0, RequestParser.MaxBodyBytes));
        var buffer = new byte[Math.Clamp(length ?? BufferBytes, 1, BufferBytes)];
        long total = 0;
        while (await http.Request.Body.ReadAsync(buffer, http.RequestAborted) is > 0 and var count)
        {
            total += count;
            if (total <= RequestParser.MaxBodyBytes)
                await body.WriteAsync(buffer.AsMemory(0, count), http.RequestAborted);
        }

        if (total > RequestParser.MaxBodyBytes)
            throw CreateTooLargeError();
        var bytes = body.ToArray();
        return
            http.Features.Get<RequestSignature>() is { } signature
            && signature.Body != RequestSignature.ComputeHash(bytes)
            ? throw ApiProblemFactory.CreateUnauthorized("The request body does not match the signature.")
            : new MutatingApiRequest(http, bytes);
    }

    /// <summary>Returns <c>If-Match</c> as a store revision, or null without the header.</summary>
    /// <param name="subject">The kind of object, for the error message.</param>
    public ClusterRevision? GetExpectedRevision(string subject)
    {
        if (IfMatch is not { } text)
            return null;
        return ClusterRevision.TryParse(text, out var revision)
            ? revision
            : throw ApiProblemFactory.CreatePreconditionFailed(
                $"If-Match '{text}' is not a valid ETag of a {subject}. Use the ETag that the server returned for the {subject}."
            );
    }

    private bool Prefers(string preference) =>
        Http.Request.Headers["Prefer"].Any(value => value?.Contains(preference, StringComparison.Ordinal) == true);

    private static BadHttpRequestException CreateTooLargeError() =>
        new("Too large", StatusCodes.Status413PayloadTooLarge);

    private static string? ParseETag(string header)
    {
        if (header.Contains(',', StringComparison.Ordinal))
            throw ApiProblemFactory.CreateInvalidRequest(
                $"If-Match contains several ETags ({header}). Send only the ETag that the server returned for the object."
            );
        return header is "" or "*" ? null : header.Replace("W/", "", StringComparison.Ordinal).Trim('"', ' ');
    }
}

/// <summary>A request to a route that takes a <typeparamref name="TBody"/>.</summary>
internal sealed record MutatingApiRequest<TBody>(HttpContext Http, ReadOnlyMemory<byte> Body)
    : MutatingApiRequest(Http, Body)
{
    /// <exception cref="ApiProblemException">The body is not valid.</exception>
    public TBody ReadBody() => Read<TBody>();
}
