using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Gantry.Manager.Transport;

/// <summary>Parses requests; the error for an invalid value names its field.</summary>
internal static class RequestParser
{
    public const long MaxBodyBytes = 16 << 20;

    /// <summary>The limit while the sender is unknown. Logins and join requests are short, and anybody can send them.</summary>
    public const int MaxPublicBodyBytes = 64 << 10;

    /// <summary>
    /// The only text that distinguishes this error of the serializer from others; its full message names server types.
    /// </summary>
    private const string UnknownMember = "could not be mapped to any";

    // The types themselves are lenient: clients and stores use them too, and may read data of newer servers.
    private static readonly ConcurrentDictionary<JsonSerializerOptions, JsonSerializerOptions> StrictOptions = [];

    extension(HttpContext http)
    {
        public string GetRouteText(string name) => http.Request.RouteValues[name] as string ?? "";

        public string? GetQueryText(string name) =>
            http.Request.Query.TryGetValue(name, out var values) ? GetSingleValue(name, values) : null;

        public bool GetQueryFlag(string name) =>
            http.GetQueryText(name) switch
            {
                null or "false" or "0" => false,
                "true" or "1" or "" => true,
                var other => throw ApiProblemFactory.CreateInvalidRequest(
                    $"Query parameter '{name}' must be true or false, not '{other}'."
                ),
            };

        public int? GetQueryNumber(string name, int max)
        {
            if (http.GetQueryText(name) is not { Length: > 0 } text)
                return null;
            return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
                ? number
                : throw ApiProblemFactory.CreateInvalidRequest(
                    $"'{name}' must be a number from 0 to {max}, but it is '{text}'."
                );
        }

        /// <returns>Null if the parameter is not set.</returns>
        public TimeSpan? GetQueryDuration(string name, TimeSpan min, TimeSpan max)
        {
            if (http.GetQueryText(name) is not { } text)
                return null;
            return DurationParser.Parse(text) is { } span && span >= min && span <= max
                ? span
                : throw ApiProblemFactory.CreateInvalidRequest(
                    $"'{name}' must be a duration from {min.TotalMinutes:0}m to {max.TotalHours:0}h, such as 90m, but it is '{text}'."
                );
        }

        public DateTimeOffset? GetQueryTime(string name)
        {
            if (http.GetQueryText(name) is not { Length: > 0 } text)
                return null;
            if (
                DateTimeOffset.TryParse(
                    text,
                    CultureInfo.InvariantCulture,
                    DateTimeStyles.AssumeUniversal,
                    out var time
                )
            )
                return time;
            return
                decimal.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var seconds)
                && seconds < 100_000_000_000
                ? DateTimeOffset.UnixEpoch + TimeSpan.FromTicks((long)(seconds * TimeSpan.TicksPerSecond))
                : throw ApiProblemFactory.CreateInvalidRequest(
                    $"'{name}' must be a time such as 2026-01-31T12:00:00Z, or seconds since 1970, but it is '{text}'."
                );
        }

        /// <summary>Who sent the request, on a route that needs credentials.</summary>
        public Caller Caller => http.Features.GetRequiredFeature<Caller>();

        public bool WantsEvents =>
            http.GetQueryFlag("watch")
            || http.Request.Headers.Accept.Any(a =>
                a?.Contains("text/event-stream", StringComparison.OrdinalIgnoreCase) == true
            );

        /// <summary>The revision from which a watch resumes; null when it starts with the list.</summary>
        public ClusterRevision? ResumesAfter => http.LastEvent ?? ParseRevision(http.GetQueryText("since"));

        /// <summary>The last revision that an interrupted watch received; null for a new watch.</summary>
        public ClusterRevision? LastEvent => ParseRevision(http.Request.Headers["Last-Event-ID"].ToString());
    }

    private static ClusterRevision? ParseRevision(string? text)
    {
        if (text is null or "")
            return null;
        return ClusterRevision.TryParse(text, out var revision)
            ? revision
            : throw ApiProblemFactory.CreateInvalidRequest(
                $"'{text}' is not a valid revision. Use a revision that the API returned in a list or an event."
            );
    }

    /// <summary>
    /// Deserializes a body. Unknown members are refused by name: if they were ignored, the request would seem to have
    /// worked.
    /// </summary>
    /// <exception cref="JsonException">The body is not a valid <typeparamref name="T"/>.</exception>
    public static T Read<T>(ReadOnlyMemory<byte> body, JsonTypeInfo<T> lenientType)
    {
        if (body.Length == 0)
            throw ApiProblemFactory.CreateInvalidRequest("The request body is empty; expected JSON.");
        var options = StrictOptions.GetOrAdd(lenientType.Options, lenient =>
            new(lenient) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow }
        );
        var type = (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
        try
        {
            var read = JsonSerializer.Deserialize(body.Span, type);
            if (FindBodyError(body, type) is { } fault)
                throw ApiProblemFactory.CreateInvalidRequest(fault);
            return read ?? throw ApiProblemFactory.CreateInvalidRequest("The body is null.");
        }
        catch (JsonException ex)
            when (ex.Path?.Length > 2 && ex.Message.Contains(UnknownMember, StringComparison.Ordinal))
        {
            var known = string.Join(", ", type.Properties.Select(p => p.Name));
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Unknown field '{ex.Path[2..]}' in the request body. Fields: {known}."
            );
        }
        catch (JsonException) when (FindBodyError(body, type) is { } fault)
        {
            throw ApiProblemFactory.CreateInvalidRequest(fault);
        }
    }

    /// <returns>Null if the body is valid or is not JSON at all.</returns>
    private static string? FindBodyError(ReadOnlyMemory<byte> body, JsonTypeInfo type)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return RequestBodyValidator.Find(document.RootElement, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string GetSingleValue(string name, StringValues values) =>
        values.Count == 1
            ? values.ToString()
            : throw ApiProblemFactory.CreateInvalidRequest($"'{name}' is set {values.Count} times: set it once.");
}
