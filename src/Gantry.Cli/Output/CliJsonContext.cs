using System.Text.Json.Serialization;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Output;

/// <summary>JSON serialization of the client's own output.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(VersionReport))]
[JsonSerializable(typeof(CliContextItem))]
[JsonSerializable(typeof(DoctorCheck))]
[JsonSerializable(typeof(ServerHealthReport))]
[JsonSerializable(typeof(ComposeValidationReport))]
internal sealed partial class CliJsonContext : JsonSerializerContext;

/// <summary>A context without its token.</summary>
internal sealed record CliContextItem(
    string Name,
    bool IsCurrent,
    IReadOnlyList<string> Addresses,
    bool HasToken,
    bool HasCertificateAuthority
);

/// <summary>The result of checking a server's health.</summary>
/// <param name="Fix">What to do next; null if nothing is wrong or nothing is known.</param>
internal sealed record ServerHealthReport(bool IsHealthy, string Source, string? Problem, string? Fix = null);

/// <summary>Output of <c>validate -o json</c>.</summary>
/// <param name="Stack">Null if nothing names the stack.</param>
/// <param name="Services">The service names; empty if the files are rejected.</param>
/// <param name="DeployRefusals">Valid settings that this version cannot deploy, one sentence each.</param>
internal sealed record ComposeValidationReport(
    bool Valid,
    string? Stack,
    IReadOnlyList<string> Services,
    IReadOnlyList<ComposeValidationReport.ValidationProblem> Problems,
    IReadOnlyList<string> DeployRefusals
)
{
    public static ComposeValidationReport Create(
        string? name,
        StackSpec? stack,
        IReadOnlyList<ComposeProblem> problems,
        Bundle bundle,
        IReadOnlyList<string> deployProblems
    )
    {
        var isValid = stack is not null && problems.All(p => p.Severity is not ProblemSeverity.Error);
        return new ComposeValidationReport(
            isValid,
            name,
            [.. stack?.Services.Select(s => s.Name) ?? []],
            [.. problems.Select(p => ToItem(p, bundle))],
            deployProblems
        );
    }

    private static ValidationProblem ToItem(ComposeProblem problem, Bundle bundle) =>
        new(
            problem.SeverityName,
            problem.Code,
            problem.Message,
            problem.Hint,
            problem.File,
            problem.Line,
            problem.Column,
            ComposeProblemFormatter.GetSourceLine(problem, bundle)
        );

    /// <param name="Line">The line number, starting at 1; 0 if the line is unknown.</param>
    /// <param name="Column">The column number, starting at 1.</param>
    /// <param name="Quote">The line itself; null if it is not available.</param>
    internal sealed record ValidationProblem(
        string Severity,
        string Code,
        string Message,
        string? Hint,
        string File,
        int Line,
        int Column,
        string? Quote
    );
}

/// <summary>The versions of the client, server and engine.</summary>
/// <param name="Server">Null if no server responded in time; <paramref name="Problem"/> then says why.</param>
internal sealed record VersionReport(string Client, string? Server, string? Engine, string? Address, string? Problem);
