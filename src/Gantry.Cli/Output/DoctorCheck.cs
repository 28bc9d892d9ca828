using System.Text.Json.Serialization;

namespace Gantry.Cli.Output;

/// <summary>The result of one <c>gantry doctor</c> check.</summary>
/// <param name="Detail">The finding.</param>
/// <param name="Fix">How to fix it; null if it passed or if the detail contains the fix.</param>
internal sealed record DoctorCheck(
    string Name,
    DoctorCheckComponent Part,
    DoctorCheckResult Result,
    string Detail,
    string? Fix = null
)
{
    public static DoctorCheck Pass(string name, string detail) =>
        new(name, DoctorCheckComponent.Machine, DoctorCheckResult.Pass, detail);

    public static DoctorCheck Warn(string name, string detail, string fix) =>
        new(name, DoctorCheckComponent.Machine, DoctorCheckResult.Warn, detail, fix);

    public static DoctorCheck Fail(string name, string detail, string fix) =>
        new(name, DoctorCheckComponent.Machine, DoctorCheckResult.Fail, detail, fix);
}

/// <summary>What a check examines.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DoctorCheckComponent>))]
internal enum DoctorCheckComponent
{
    /// <summary>The machine on which <c>gantry doctor</c> runs, as a server or worker.</summary>
    [JsonStringEnumMemberName("machine")]
    Machine,

    /// <summary>The connection to the server, and the server's own health and that of its nodes.</summary>
    [JsonStringEnumMemberName("server")]
    Server,
}

/// <summary>The result of one check of <c>gantry doctor</c>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<DoctorCheckResult>))]
internal enum DoctorCheckResult
{
    [JsonStringEnumMemberName("pass")]
    Pass,

    /// <summary>It works, but is likely to cause problems later.</summary>
    [JsonStringEnumMemberName("warn")]
    Warn,

    [JsonStringEnumMemberName("fail")]
    Fail,
}
