using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.cron</c> of a service: when it runs.</summary>
internal static class CronPolicyMapper
{
    // The start time is arbitrary: a schedule with no occurrence in the following decades never fires.
    private static readonly DateTimeOffset ReferenceTime = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly Dictionary<string, CronOverlapPolicy> OverlapPolicies = new()
    {
        ["allow"] = CronOverlapPolicy.Allow,
        ["forbid"] = CronOverlapPolicy.Forbid,
        ["replace"] = CronOverlapPolicy.Replace,
    };

    private static readonly Dictionary<string, CronMissedRunPolicy> MissedRunPolicies = new()
    {
        ["run"] = CronMissedRunPolicy.Run,
        ["skip"] = CronMissedRunPolicy.Skip,
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<CronPolicy>> Table = new(
        "services.*.x-gantry.cron",
        new Dictionary<string, Action<ImmutableRecordBuilder<CronPolicy>, YamlValue>>
        {
            ["history"] = static (d, v) => d.Value = d.Value with { History = v.ReadInt(min: 1) },
            ["jitter"] = static (d, v) => d.Value = d.Value with { Jitter = v.ReadDuration() ?? default },
            ["missed"] = static (d, v) =>
                d.Value = v.TryChoice(MissedRunPolicies, out var missed) ? d.Value with { Missed = missed } : d.Value,
            ["overlap"] = static (d, v) =>
                d.Value = v.TryChoice(OverlapPolicies, out var overlap) ? d.Value with { Overlap = overlap } : d.Value,
            ["schedule"] = static (d, v) => d.Value = d.Value with { Schedule = ReadSchedule(v) },
            ["timezone"] = static (d, v) => d.Value = d.Value with { TimeZone = ReadZone(v) },
        }
    );

    public static CronPolicy Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<CronPolicy>(new CronPolicy(""));
        Table.Read(value, builder);
        if (value.Node is YamlNode.Mapping map && map["schedule"] is null)
            value.ReportError(
                "bad_schedule",
                $"{value.Path} has no schedule.",
                "Add one, for example `schedule: \"0 3 * * *\"` for every night at three."
            );
        return builder.Value;
    }

    public static bool IsInPreviewFile(YamlValue value) =>
        value.Node is YamlNode.Mapping map && Path.GetFileName(map["schedule"]?.Position.File) == StackPreview.FileName;

    public static string ReadSchedule(YamlValue value)
    {
        if (value.ReadNonEmptyString() is not { } text)
            return "";
        if (CronSchedule.TryParse(text, null) is not { } schedule)
        {
            var fields = text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;
            value.ReportError(
                "bad_schedule",
                $"{value.Path} is not a valid schedule: {value.Shown}.",
                fields is 6 or 7
                    ? "Remove the fields for seconds and years. Use only minute, hour, day of the month, month, day of the week."
                    : "Write minute, hour, day of the month, month and day of the week, for example `0 3 * * *`, or @hourly, @daily, @weekly, @monthly."
            );
        }
        else if (schedule.GetNextOccurrence(ReferenceTime) is null)
        {
            value.ReportError(
                "bad_schedule",
                $"{value.Path} never runs: no date matches {value.Shown}.",
                "Correct the day or the month of the schedule."
            );
        }

        return text;
    }

    public static string? ReadZone(YamlValue value)
    {
        // Windows has other names for time zones, so a client there leaves this check to the server.
        if (
            value.ReadNonEmptyString() is { } name
            && !OperatingSystem.IsWindows()
            && CronSchedule.FindZone(name) is null
        )
            value.ReportError(
                "bad_schedule",
                $"{value.Path}: unknown time zone {value.Shown}.",
                "Use a name such as Europe/Berlin. If the name is correct, install the package tzdata on the server. The default is UTC."
            );
        return value.Node is YamlNode.Scalar { Text: { Length: > 0 } text } ? text : null;
    }
}
