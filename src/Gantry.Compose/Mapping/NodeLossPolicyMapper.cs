using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Maps <c>x-gantry.node_loss</c> of a service: what happens to its tasks when their node is lost or disconnected.
/// </summary>
internal static class NodeLossPolicyMapper
{
    private const string Never = "never";

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<NodeLossPolicy>> Table = new(
        "services.*.x-gantry.node_loss",
        new Dictionary<string, Action<ImmutableRecordBuilder<NodeLossPolicy>, YamlValue>>
        {
            ["replace_after"] = static (d, v) =>
                d.Value =
                    v.ReadString() == Never
                        ? d.Value with
                        {
                            Keeps = true,
                        }
                        : d.Value with
                        {
                            ReplaceAfter = v.ReadDuration() ?? default,
                        },
            ["stop_after"] = static (d, v) =>
                d.Value =
                    v.ReadString() == Never
                        ? d.Value with
                        {
                            StopAfter = null,
                        }
                        : d.Value with
                        {
                            StopAfter = v.ReadDuration(),
                        },
        }
    );

    public static NodeLossPolicy Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<NodeLossPolicy>(NodeLossPolicy.Default);
        Table.Read(value, builder);
        return builder.Value;
    }
}
