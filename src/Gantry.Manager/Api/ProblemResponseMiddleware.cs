using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Manager.Control;
using Gantry.Manager.Security;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Api;

/// <summary>Turns every failure of a request into a problem document: never an empty response, never a stack trace.</summary>
internal sealed partial class ProblemResponseMiddleware(ILogger<ProblemResponseMiddleware> log)
{
    private const int ClientClosedRequest = 499;

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
            if (!http.Response.HasStarted && http.Response.ContentLength is null && BareStatus(http) is { } bare)
                await WriteAsync(http, bare);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected: there is nobody to respond to.
            if (!http.Response.HasStarted)
                http.Response.StatusCode = ClientClosedRequest;
        }
        catch (Exception failure)
        {
            // Last resort for every request: whatever failed, the client gets a response with an error code.
            if (!http.Response.HasStarted)
            {
                await WriteAsync(http, ProblemOf(http, failure));
                return;
            }

            // A normal end would suggest that the response is complete.
            LogBroken(http.Request.Path, failure.Message);
            http.Abort();
        }
    }

    public static Task WriteAsync(HttpContext http, ApiProblem problem)
    {
        var response = http.Response;
        response.StatusCode = problem.Status;
        if (problem.Status == StatusCodes.Status401Unauthorized && problem.Code == "unauthorized")
            response.Headers.WWWAuthenticate = "Bearer";
        var body = JsonSerializer.SerializeToUtf8Bytes(problem, ApiJsonContext.Default.ApiProblem);
        response.ContentType = "application/problem+json";
        response.ContentLength = body.Length;
        return HttpMethods.IsHead(http.Request.Method) ? Task.CompletedTask : response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }

    private static ApiProblem? BareStatus(HttpContext http) => http.Response.StatusCode switch
    {
        404 => ApiProblemFactory.NotFound($"{http.Request.Path} not found. All paths are in /openapi/v1.json on the telemetry address (port 4002).").Problem,
        405 => ApiProblemFactory.MethodNotAllowed($"{http.Request.Path} does not support {http.Request.Method}; it supports {http.Response.Headers.Allow}.").Problem,
        415 => ApiProblemFactory.UnsupportedMediaType().Problem,
        >= 400 and var status => ApiProblemFactory.Of(status, "Bad request", "invalid_request", "The request is invalid.").Problem,
        _ => null,
    };

    private ApiProblem ProblemOf(HttpContext http, Exception failure)
    {
        if ((ExplainRequestFailure(http, failure) ?? ExplainStoreFailure(failure)) is { } known)
            return known.Problem;
        LogFailed(http.Request.Method, http.Request.Path, failure);
        return ApiProblemFactory.Internal().Problem;
    }

    private static ApiProblemException? ExplainRequestFailure(HttpContext http, Exception failure) => failure switch
    {
        ApiProblemException known => known,
        JsonException => ApiProblemFactory.InvalidRequest($"Invalid body for {http.Request.Path}: {FirstSentence(failure.Message)}"),
        BadHttpRequestException { StatusCode: 413 } => ApiProblemFactory.TooLarge($"The body is larger than the limit of {RequestParser.MostBodyBytes >> 20} MiB."),
        BadHttpRequestException bad => ApiProblemFactory.Of(bad.StatusCode, "Bad request", "invalid_request", bad.Message),
        WorkerConnectionException => ApiProblemFactory.WorkerUnreachable(failure.Message),
        _ => null,
    };

    private static ApiProblemException? ExplainStoreFailure(Exception failure) => failure switch
    {
        RevisionCompactedException => ApiProblemFactory.RevisionGone(failure.Message),
        StoreConflictException => ApiProblemFactory.Conflict($"{failure.Message} Read the latest version, then retry."),
        StoreUnavailableException { Trouble: StoreFailureReason.Full } => ApiProblemFactory.StoreFull(failure.Message),
        StoreUnavailableException => ApiProblemFactory.StoreUnavailable(failure.Message),
        SecretsLockedException => ApiProblemFactory.SecretsLocked(failure.Message),
        AuthenticationTagMismatchException => ApiProblemFactory.Refused("The request needs a stored value that cannot be decrypted. Run 'gantry health' to see which."),
        _ => null,
    };

    // The rest names types and paths within the server.
    private static string FirstSentence(string message)
    {
        var end = message.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? message : message[..(end + 1)];
    }

    [LoggerMessage(LogLevel.Error, "{Method} {Path} failed")]
    private partial void LogFailed(string method, PathString path, Exception failure);

    [LoggerMessage(LogLevel.Debug, "The response to {Path} was interrupted: {Reason}")]
    private partial void LogBroken(PathString path, string reason);
}

/// <summary>
/// The problems that the control API returns, each with its stable code. docs/problem-codes.md lists them; a test
/// compares the two.
/// </summary>
internal static class ApiProblemFactory
{
    public static ApiProblemException InvalidRequest(string detail) => Of(400, "Bad request", "invalid_request", detail);

    public static ApiProblemException Unauthorized(string detail) => Of(401, "Not authenticated", "unauthorized", detail);

    public static ApiProblemException LoginFailed(string detail) => Of(401, "Login failed", "registry_login_failed", detail);

    public static ApiProblemException WrongPassword(string detail) => Of(401, "Login failed", "login_failed", detail);

    public static ApiProblemException Forbidden(string detail) => Of(403, "Not allowed", "forbidden", detail);

    /// <param name="refusal">What a check of <see cref="Caller"/> returned.</param>
    /// <exception cref="ApiProblemException">It is not null.</exception>
    public static void ThrowIf(StackChangeOutcome.Forbidden? refusal)
    {
        if (refusal is not null)
            throw Forbidden(refusal.Reason);
    }

    public static ApiProblemException NotFound(string detail) => Of(404, "Not found", "not_found", detail);

    public static ApiProblemException MethodNotAllowed(string detail) => Of(405, "Method not allowed", "invalid_request", detail);

    public static ApiProblemException Conflict(string detail) => Of(409, "Conflict", "conflict", detail);

    public static ApiProblemException Ambiguous(string detail) => Of(409, "Ambiguous name", "ambiguous_name", detail);

    public static ApiProblemException RevisionGone(string detail) => Of(410, "Revision gone", "revision_gone", detail);

    public static ApiProblemException LogsGone(string detail) => Of(410, "Logs gone", "logs_gone", detail);

    public static ApiProblemException PreconditionFailed(string detail) => Of(412, "Changed in the meantime", "precondition_failed", detail);

    public static ApiProblemException TooLarge(string detail) => Of(413, "Too large", "too_large", detail);

    public static ApiProblemException Misdirected(string detail) => Of(421, "Unknown host name", "unknown_host", detail);

    public static ApiProblemException UnsupportedMediaType() => Of(415, "Unsupported media type", "invalid_request", "Send application/json.");

    public static ApiProblemException Refused(string detail) => Of(422, "Refused", "refused", detail);

    public static ApiProblemException Refused(IReadOnlyList<string> problems) => new(new ApiProblem(
        "Refused", 422, $"Rejected for {problems.Count} reasons. Nothing was changed.", "refused", problems));

    public static ApiProblemException InvalidCompose(IReadOnlyList<string> problems) => new(new ApiProblem(
        "Invalid compose file", 422, "The compose files have errors. Nothing was changed.", "invalid_compose", problems));

    public static ApiProblemException TooManyRequests(string detail) => Of(429, "Too many requests", "too_many_requests", detail);

    public static ApiProblemException Internal() => Of(
        500, "Internal error", "internal", "The server failed to process this request; see its log for the reason. The change may or may not have been made: check before you retry.");

    public static ApiProblemException WorkerUnreachable(string detail) => Of(503, "Worker unreachable", "worker_unreachable", detail);

    public static ApiProblemException SecretsLocked(string detail) => Of(503, "Secrets locked", "secrets_locked", detail);

    public static ApiProblemException StoreUnavailable(string detail) => Of(503, "Store unavailable", "store_unavailable", detail);

    public static ApiProblemException StoreFull(string detail) => Of(507, "Store full", "store_full", detail);

    public static ApiProblemException Of(int status, string title, string code, string detail) =>
        new(new ApiProblem(title, status, detail, code));
}

/// <summary>The request cannot be answered; carries the problem that the caller receives. Caught at the front of the pipeline.</summary>
internal sealed class ApiProblemException(ApiProblem problem) : Exception(problem.Detail)
{
    public ApiProblem Problem => problem;
}
