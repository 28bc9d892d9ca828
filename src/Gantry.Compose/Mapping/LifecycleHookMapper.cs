using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The entries of <c>post_start</c> and <c>pre_stop</c>.</summary>
internal static class LifecycleHookMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<LifecycleHook>> PostStartTable = CreateTable(
        "services.*.post_start[]"
    );

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<LifecycleHook>> PreStopTable = CreateTable(
        "services.*.pre_stop[]"
    );

    public static IReadOnlyList<LifecycleHook> Read(
        YamlValue value,
        ComposeKeyTable<ImmutableRecordBuilder<LifecycleHook>> table
    ) =>
        [
            .. value
                .ReadItems()
                .Select(item =>
                {
                    var builder = new ImmutableRecordBuilder<LifecycleHook>(new LifecycleHook([]));
                    table.Read(item, builder);
                    if (builder.Value.Command.Count == 0)
                        item.ReportError(
                            "bad_command",
                            $"{item.Path} needs a command.",
                            "Add `command:` with the command to run in the container."
                        );
                    return builder.Value;
                }),
        ];

    /// <summary>Returns the keys that all kinds of hook have.</summary>
    /// <param name="apply">Applies the change that a key makes to the hook in the target.</param>
    public static Dictionary<string, Action<T, YamlValue>> GetKeys<T>(
        Action<T, Func<LifecycleHook, LifecycleHook>> apply
    ) =>
        new()
        {
            ["command"] = (d, v) => apply(d, hook => hook with { Command = GantryExtensionMapper.ReadCommand(v) }),
            ["environment"] = (d, v) => apply(d, hook => hook with { Environment = ReadVariables(v) }),
            ["privileged"] = (d, v) => apply(d, hook => hook with { Privileged = v.ReadBool() ?? false }),
            ["user"] = (d, v) => apply(d, hook => hook with { User = v.ReadOptionalString() }),
            ["working_dir"] = (d, v) => apply(d, hook => hook with { WorkingDir = v.ReadOptionalString() }),
        };

    private static ComposeKeyTable<ImmutableRecordBuilder<LifecycleHook>> CreateTable(string keyPath) =>
        new(keyPath, GetKeys<ImmutableRecordBuilder<LifecycleHook>>(static (d, change) => d.Value = change(d.Value)));

    private static IReadOnlyDictionary<string, string> ReadVariables(YamlValue value) =>
        value.Node is YamlNode.Sequence
            ? value
                .ReadItems()
                .Select(i => i.ReadString())
                .OfType<string>()
                .Select(t => t.Split('=', 2))
                .GroupBy(p => p[0])
                .ToDictionary(g => g.Key, g => g.Last() is [_, var text] ? text : "")
            : value.ReadStringMap();
}
