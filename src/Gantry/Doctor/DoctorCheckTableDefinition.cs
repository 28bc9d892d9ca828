using System.Diagnostics;
using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Defines the table that lists doctor checks.</summary>
internal static class DoctorCheckTableDefinition
{
    public static TableDefinition<DoctorCheck> Create() =>
        new(
            CliJsonContext.Default.DoctorCheck,
            check => check.Name,
            check => check.Name,
            [
                new("CHECK", (check, _) => check.Name),
                new("RESULT", (check, _) => FormatResult(check.Result).ToUpperInvariant()),
                new("DETAIL", (check, _) => check.Detail),
                new("FIX", (check, _) => check.Fix ?? ""),
            ],
            new Dictionary<string, FilterKeyDefinition<DoctorCheck>>
            {
                ["name"] = new(check => [check.Name], FilterMatchMode.Part),
                ["part"] = new(check => [check.Part == DoctorCheckComponent.Machine ? "machine" : "server"]),
                ["result"] = new(check => [FormatResult(check.Result)]),
            }
        );

    private static string FormatResult(DoctorCheckResult result) =>
        result switch
        {
            DoctorCheckResult.Pass => "pass",
            DoctorCheckResult.Warn => "warn",
            DoctorCheckResult.Fail => "fail",
            _ => throw new UnreachableException(),
        };
}
