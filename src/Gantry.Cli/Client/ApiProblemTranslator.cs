using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Client;

/// <summary>Converts errors of the control API to the command line's messages and exit codes.</summary>
internal static class ApiProblemTranslator
{
    private const int MaxProblemLength = 1024 * 1024;

    public static async Task<CliException> ReadAsync(HttpExchange answer, ApiAddress address, CancellationToken ct)
    {
        if (answer.ContentType.StartsWith("application/problem+json", StringComparison.OrdinalIgnoreCase))
        {
            try
            {
                var problem = await JsonSerializer.DeserializeAsync(
                    new LengthLimitedStream(answer.Body, MaxProblemLength),
                    ApiJsonContext.Default.ApiProblem,
                    ct
                );
                if (problem is not null)
                    return ToException(
                        problem.Code == FailoverProtocol.NoLeader && address is ApiAddress.Https
                            ? problem with
                            {
                                Detail = $"{problem.Detail} The manager that answered is {address}.",
                            }
                            : problem
                    );
            }
            catch (JsonException)
            {
                // Reported below by its status code: it may come from a proxy.
            }
        }

        return new CliException(
            GetExitCode(code: null, answer.Status),
            $"{address} returned status {answer.Status} without an error message.",
            "Check that this is a Gantry server with the same version as this client: gantry version"
        );
    }

    public static CliException ToException(ApiProblem problem) =>
        new(
            GetExitCode(problem.Code, problem.Status),
            problem.GetReason(),
            problem.NextStep?.ToString() ?? GetHint(problem)
        )
        {
            Details = [.. (problem.Problems ?? []).SelectMany(p => p.TrimEnd('\n').Split('\n'))],
            Code = problem.Code,
            FileConflicts = problem.FileConflicts,
        };

    private static int GetExitCode(string? code, int status) =>
        code switch
        {
            "usage_error" => ExitCode.Usage,
            "invalid_compose" => ExitCode.Validation,
            "logs_gone" => ExitCode.NotFound,
            "refused" or "invalid_request" or "revision_gone" => ExitCode.Error,
            "engine_unavailable" or "worker_unreachable" or "store_unavailable" or "secrets_locked" => ExitCode.Error,
            _ => status switch
            {
                401 or 403 => ExitCode.Unauthorised,
                404 => ExitCode.NotFound,
                409 or 412 => ExitCode.Conflict,
                502 or 503 or 504 => ExitCode.Unreachable,
                _ => ExitCode.Error,
            },
        };

    private static string? GetHint(ApiProblem problem) =>
        problem.Code switch
        {
            "unauthorized" =>
                "Log in again with gantry login, or run gantry cluster init again if that has set up this context. If GANTRY_TOKEN is set, that token is used instead of the login.",
            "precondition_failed" when !problem.NamesCommand =>
                "Someone else has made a change in the meantime. Review the plan, then retry.",
            "file_conflict" => "The compose file can answer too: x-gantry: {files: {config: [PATH], data: [PATH]}}",
            "engine_unavailable" => "Run gantry doctor to see what is wrong with Docker.",
            _ => null,
        };
}
