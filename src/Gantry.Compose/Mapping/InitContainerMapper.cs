using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The entries of <c>pre_start</c>.</summary>
internal static class InitContainerMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<InitContainer>> Table = new(
        "services.*.pre_start[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<InitContainer>, YamlValue>>(
            LifecycleHookMapper.GetKeys<ImmutableRecordBuilder<InitContainer>>(
                static (d, change) => d.Value = d.Value with { Process = change(d.Value.Process) }
            )
        )
        {
            ["image"] = static (d, v) => d.Value = d.Value with { Image = ContainerSettingParser.ParseImage(v) },
            ["per_replica"] = static (d, v) => d.Value = d.Value with { PerReplica = v.ReadBool() ?? false },
        }
    );

    public static IReadOnlyList<InitContainer> Read(YamlValue value) =>
        [
            .. value
                .ReadItems()
                .Select(item =>
                {
                    var builder = new ImmutableRecordBuilder<InitContainer>(new InitContainer(new LifecycleHook([])));
                    Table.Read(item, builder);
                    if (builder.Value is { Image: null, Process.Command.Count: 0 })
                        item.ReportError(
                            "bad_command",
                            $"{item.Path} needs a command or an image.",
                            "Add `command:` with the command to run before the service starts."
                        );
                    return builder.Value;
                }),
        ];
}
