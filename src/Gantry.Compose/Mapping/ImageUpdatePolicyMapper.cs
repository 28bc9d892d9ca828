using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.image_update</c> of a service: how it follows the tag of its image.</summary>
internal static class ImageUpdatePolicyMapper
{
    private static readonly Dictionary<string, bool> Actions = new() { ["deploy"] = true, ["notify"] = false };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<ImageUpdatePolicy>> Table = new(
        "services.*.x-gantry.image_update",
        new Dictionary<string, Action<ImmutableRecordBuilder<ImageUpdatePolicy>, YamlValue>>
        {
            ["action"] = static (d, v) =>
                d.Value = d.Value with { Deploys = v.TryChoice(Actions, out var deploys) && deploys },
            ["schedule"] = static (d, v) => d.Value = d.Value with { Schedule = CronPolicyMapper.ReadSchedule(v) },
        }
    );

    public static ImageUpdatePolicy Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<ImageUpdatePolicy>(new ImageUpdatePolicy("@daily"));
        Table.Read(value, builder);
        return builder.Value;
    }
}
