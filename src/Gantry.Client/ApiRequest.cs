using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Model.ProjectFiles;

namespace Gantry.Client;

/// <summary>An HTTP request to the control API. Get one from a route in <c>Gantry.Client.Routes</c>.</summary>
/// <param name="Path">The absolute, escaped path, including the query.</param>
public abstract record ApiRequest(HttpMethod Method, string Path)
{
    /// <summary>JSON in UTF-8; null for none.</summary>
    public byte[]? Body { get; init; }

    public IReadOnlyList<(string Name, string Value)> Headers { get; init; } = [];

    /// <summary>Whether the request changes nothing.</summary>
    public bool OnlyReads => Method == HttpMethod.Get || Path.Contains("dryRun=true", StringComparison.Ordinal);

    /// <summary>Whether the request opens a WebSocket. It has no idempotency key, and may start a command.</summary>
    public bool IsUpgrade => Headers.Any(header => header.Name == "Upgrade");

    /// <summary>Adds an idempotency key to a change, so that the server applies it once however often it is sent.</summary>
    public ApiRequest MakeRepeatable() =>
        OnlyReads || Headers.Any(header => header.Name == FailoverProtocol.IdempotencyKeyHeader)
            ? this
            : this with
            {
                Headers = [.. Headers, (FailoverProtocol.IdempotencyKeyHeader, RandomNumberGenerator.GetHexString(32))],
            };

    /// <summary>Creates the dry run that describes this change for a person.</summary>
    public ApiRequest<ChangeReview> AsReview() =>
        new ApiRequest<ChangeReview>(Method, Path)
        {
            Body = Body,
            Headers = [.. Headers.Where(header => header.Name != "Prefer"), ("Prefer", ChangeReview.Preference)],
        }.AsDryRun(!OnlyReads);

    /// <summary>Describes this request as the next step after a refusal.</summary>
    public NextAction ToAction(string label) =>
        new(label, Method.Method, Path) { Body = Body is null ? null : Encoding.UTF8.GetString(Body) };

    /// <param name="origin">The scheme, host and port, without a slash at the end.</param>
    /// <exception cref="InvalidOperationException">The path still has its placeholder.</exception>
    public HttpRequestMessage ToMessage(string origin)
    {
        if (Path.Contains('{'))
            throw new InvalidOperationException($"{Method} {Path} needs a name. Pass it to Bind().");
        // The path is sent unchanged, because access keys sign it.
        var message = new HttpRequestMessage(Method, VerbatimUri.Create(origin, Path));
        if (Body is not null)
            message.Content = new ByteArrayContent(Body) { Headers = { ContentType = new("application/json") } };
        foreach (var (name, value) in Headers)
            message.Headers.TryAddWithoutValidation(name, value);
        return message;
    }
}

/// <summary>A request whose response is a <typeparamref name="TResponse"/>.</summary>
public record ApiRequest<TResponse>(HttpMethod Method, string Path) : ApiRequest(Method, Path)
{
    /// <summary>Adds a query parameter, unless its value is null.</summary>
    public ApiRequest<TResponse> WithQuery(string name, string? value) =>
        value is null
            ? this
            : this with
            {
                Path = $"{Path}{(Path.Contains('?') ? '&' : '?')}{name}={Uri.EscapeDataString(value)}",
            };

    /// <inheritdoc cref="WithQuery(string, string)"/>
    public ApiRequest<TResponse> WithQuery(string name, int? value) =>
        WithQuery(name, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds a query parameter if it is true.</summary>
    public ApiRequest<TResponse> WithQuery(string name, bool value) => WithQuery(name, value ? "true" : null);

    public ApiRequest<TResponse> WithHeader(string name, string value) =>
        this with
        {
            Headers = [.. Headers, (name, value)],
        };

    /// <summary>Asks what a change would do, without applying it.</summary>
    public ApiRequest<TResponse> AsDryRun(bool isDryRun = true) => WithQuery("dryRun", isDryRun);

    /// <summary>Lets a change of a stack or a service go on in spite of these dangers.</summary>
    /// <param name="names">The <see cref="Danger.Name"/> of each.</param>
    public ApiRequest<TResponse> Accept(IReadOnlyList<string> names) =>
        WithQuery(Danger.AcceptParameter, names.Count == 0 ? null : string.Join(',', names));

    /// <summary>Answers the conflicts of a deploy in writable relative mounts.</summary>
    public ApiRequest<TResponse> Answer(IReadOnlyList<FileAnswer> answers) =>
        WithQuery(FileAnswer.Parameter, answers.Count == 0 ? null : FileAnswer.FormatList(answers));

    /// <summary>Makes a change fail if the object exists already or, for false, if it does not exist yet.</summary>
    public ApiRequest<TResponse> Expect(bool isNew) => WithHeader(isNew ? "If-None-Match" : "If-Match", "*");

    /// <summary>Makes a change fail if the object was changed or created since it was read.</summary>
    /// <param name="tag">Its ETag; null if it did not exist.</param>
    public ApiRequest<TResponse> ExpectUnchanged(string? tag) => tag is null ? Expect(isNew: true) : ExpectETag(tag);

    /// <summary>Makes a change fail if the object has changed since it was read.</summary>
    /// <param name="tag">Its ETag; null for no condition.</param>
    public ApiRequest<TResponse> ExpectETag(string? tag) =>
        tag is null ? this : WithHeader("If-Match", $"\"{tag.Trim('"')}\"");
}
