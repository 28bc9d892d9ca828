using System.Security.Cryptography;
using System.Text.Json;
using Gantry.Backup;
using Gantry.Host.Files;
using Gantry.Host.Restic;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Transport;

/// <summary>
/// Turns every failure of a request into a problem document: never an empty response, never a stack trace.
/// </summary>
internal sealed partial class ProblemResponseMiddleware(ILogger<ProblemResponseMiddleware> log)
{
    private const int ClientClosedRequest = 499;

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
            if (
                !http.Response.HasStarted
                && http.Response.ContentLength is null
                && GetProblemForStatus(http) is { } bare
            )
                await WriteAsync(http, bare);
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException && HasClientLeft(http))
        {
            // The client has disconnected: there is nobody to respond to.
            if (!http.Response.HasStarted)
                http.Response.StatusCode = ClientClosedRequest;
        }
        catch (Exception ex)
        {
            // Last resort for every request: whatever failed, the client gets a response with an error code.
            if (!http.Response.HasStarted)
            {
                await WriteAsync(http, ToProblem(http, ex));
                return;
            }

            // A normal end would suggest that the response is complete.
            LogBroken(http.Request.Path, ex.Message);
            http.Abort();
        }
    }

    public static Task WriteAsync(HttpContext http, ApiProblem problem)
    {
        var response = http.Response;
        response.StatusCode = problem.Status;
        if (problem.Status == StatusCodes.Status401Unauthorized && problem.Code == "unauthorized")
            response.Headers.WWWAuthenticate = "Bearer";
        if (problem.Code is FailoverProtocol.LeaderChanged or FailoverProtocol.NoLeader)
            response.Headers.RetryAfter = "1";
        var body = JsonSerializer.SerializeToUtf8Bytes(problem, ApiJsonContext.Default.ApiProblem);
        response.ContentType = "application/problem+json";
        response.ContentLength = body.Length;
        return HttpMethods.IsHead(http.Request.Method)
            ? Task.CompletedTask
            : response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }

    // Kestrel fails the request's body at once, and cancels RequestAborted later, on another thread.
    private static bool HasClientLeft(HttpContext http)
    {
        try
        {
            if (!http.RequestAborted.IsCancellationRequested && http.Request.BodyReader.TryRead(out var unread))
                http.Request.BodyReader.AdvanceTo(unread.Buffer.Start);
            return http.RequestAborted.IsCancellationRequested;
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException or InvalidOperationException)
        {
            return ex is not (BadHttpRequestException or InvalidOperationException);
        }
    }

    private static ApiProblem? GetProblemForStatus(HttpContext http) =>
        http.Response.StatusCode switch
        {
            404 => ApiProblemFactory
                .CreateNotFound($"{http.Request.Path} not found. All paths are in /openapi/v1.json.")
                .Problem,
            405 => ApiProblemFactory
                .CreateMethodNotAllowed(
                    $"{http.Request.Path} does not support {http.Request.Method}; it supports {http.Response.Headers.Allow}."
                )
                .Problem,
            415 => ApiProblemFactory.CreateUnsupportedMediaType().Problem,
            >= 400 and var status => ApiProblemFactory
                .Create(status, "Bad request", "invalid_request", "The request is invalid.")
                .Problem,
            _ => null,
        };

    private ApiProblem ToProblem(HttpContext http, Exception failure)
    {
        if (http.Features.Get<TermFeature>()?.IsCauseOf(failure) == true)
            return ApiProblemFactory.CreateLeaderChanged().Problem;
        if ((ExplainRequestFailure(http, failure) ?? ExplainStoreFailure(failure)) is { } known)
            return known.Problem;
        LogFailed(http.Request.Method, http.Request.Path, failure);
        return ApiProblemFactory.CreateInternalError().Problem;
    }

    private static ApiProblemException? ExplainRequestFailure(HttpContext http, Exception failure) =>
        failure switch
        {
            ApiProblemException known => known,
            ChangeRefusedException refused => new(ChangeResponseMapper.ToProblem(refused.Refusal)),
            JsonException => ApiProblemFactory.CreateInvalidRequest(
                $"Invalid body for {http.Request.Path}: {GetFirstSentence(failure.Message)}"
            ),
            BadHttpRequestException { StatusCode: 413 } => ApiProblemFactory.CreateTooLarge(
                $"The body is larger than the limit of {RequestParser.MaxBodyBytes >> 20} MiB."
            ),
            BadHttpRequestException bad => ApiProblemFactory.Create(
                bad.StatusCode,
                "Bad request",
                "invalid_request",
                bad.Message
            ),
            BackupException or ResticException or NodeOperationException { IsTransient: false } =>
                ApiProblemFactory.CreateRefused(failure.Message),
            WorkerConnectionException or NodeOperationException => ApiProblemFactory.CreateWorkerUnreachable(
                failure.Message
            ),
            _ => null,
        };

    private static ApiProblemException? ExplainStoreFailure(Exception failure) =>
        failure switch
        {
            RevisionCompactedException => ApiProblemFactory.CreateRevisionGone(failure.Message),
            StoreConflictException => ApiProblemFactory.CreateConflict(
                $"{failure.Message} Read the latest version, then retry."
            ),
            StoreUnavailableException { Reason: StoreFailureReason.Full } => ApiProblemFactory.CreateStoreFull(
                failure.Message
            ),
            IOException write when write.IsDiskFull() => ApiProblemFactory.CreateStoreFull(
                "The disk of the manager has no free space or inodes. Free some, then retry. A restart is not needed."
            ),
            StoreUnavailableException => ApiProblemFactory.CreateStoreUnavailable(failure.Message),
            TransactionTooLargeException => ApiProblemFactory.CreateTooLarge(failure.Message),
            SecretsLockedException => ApiProblemFactory.CreateSecretsLocked(failure.Message),
            AuthenticationTagMismatchException => ApiProblemFactory.CreateRefused(
                "The request needs a stored value that cannot be decrypted. Run 'gantry health' to see which."
            ),
            _ => null,
        };

    // The rest names types and paths within the server.
    private static string GetFirstSentence(string message)
    {
        var end = message.IndexOf(". ", StringComparison.Ordinal);
        return end < 0 ? message : message[..(end + 1)];
    }

    [LoggerMessage(LogLevel.Error, "{Method} {Path} failed")]
    private partial void LogFailed(string method, PathString path, Exception failure);

    [LoggerMessage(LogLevel.Debug, "The response to {Path} was interrupted: {Reason}")]
    private partial void LogBroken(PathString path, string reason);
}
