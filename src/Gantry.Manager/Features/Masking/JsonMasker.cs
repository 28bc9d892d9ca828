using System.Buffers;
using System.Text;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Masking;

/// <summary>
/// Rewrites the documents of one response by the <see cref="MaskRules"/>. An object belongs to the stack that its member
/// <c>stack</c> names, or else to that of its parent. One without a stack may quote the values of any.
/// </summary>
internal sealed class JsonMasker(StateStore store, StackValueCache cache, Caller caller)
{
    private readonly Dictionary<string, StackValues> _values = [];
    private Snapshot _state = store.Current;
    private List<StackValues>? _all;

    public void Mask(ReadOnlyMemory<byte> json, IBufferWriter<byte> output)
    {
        // A stream outlasts deploys.
        if (!ReferenceEquals(_state, store.Current))
        {
            _state = store.Current;
            _values.Clear();
            _all = null;
        }

        using var document = JsonDocument.Parse(json);
        using var writer = new Utf8JsonWriter(output);
        Write(writer, document.RootElement, MaskRule.KnownValues, stack: null);
    }

    private void Write(Utf8JsonWriter writer, JsonElement value, MaskRule rule, string? stack)
    {
        if (value.ValueKind == JsonValueKind.Object && rule == MaskRule.KnownValues)
            WriteObject(writer, value, FindStack(value) ?? stack);
        else if (value.ValueKind == JsonValueKind.Object)
            WriteMap(writer, value, rule, stack);
        else if (value.ValueKind == JsonValueKind.Array)
            WriteArray(writer, value, rule, stack);
        else if (value.ValueKind == JsonValueKind.String)
            writer.WriteStringValue(MaskText(value.GetString()!, rule, stack));
        else
            value.WriteTo(writer);
    }

    private void WriteObject(Utf8JsonWriter writer, JsonElement value, string? stack)
    {
        if (stack is not null && CanExec(stack))
        {
            value.WriteTo(writer);
            return;
        }

        writer.WriteStartObject();
        foreach (var member in value.EnumerateObject())
        {
            writer.WritePropertyName(member.Name);
            Write(writer, member.Value, MaskRules.Select(value, member, stack is not null), stack);
        }

        writer.WriteEndObject();
    }

    // In the list syntax of labels, the name can have a variable too.
    private void WriteMap(Utf8JsonWriter writer, JsonElement map, MaskRule rule, string? stack)
    {
        writer.WriteStartObject();
        foreach (var entry in map.EnumerateObject())
        {
            writer.WritePropertyName(rule == MaskRule.UnlessLiteral ? MaskKnownValues(entry.Name, stack) : entry.Name);
            Write(writer, entry.Value, rule, stack);
        }

        writer.WriteEndObject();
    }

    private void WriteArray(Utf8JsonWriter writer, JsonElement array, MaskRule rule, string? stack)
    {
        writer.WriteStartArray();
        foreach (var item in array.EnumerateArray())
            Write(writer, item, rule, stack);
        writer.WriteEndArray();
    }

    private string MaskText(string text, MaskRule rule, string? stack) =>
        rule switch
        {
            MaskRule.Never => text,
            MaskRule.Always => MaskedValue.Text,
            MaskRule.UnlessLiteral => GetValues(stack!).MaskUnlessLiteral(text),
            MaskRule.Change => MaskKnownValues(MaskRules.RemoveDetails(text), stack),
            MaskRule.File => MaskFile(text, stack),
            MaskRule.KnownValues when MaskRules.IsToken(text) => text,
            MaskRule.KnownValues or MaskRule.Message or _ => MaskKnownValues(text, stack),
        };

    private string MaskFile(string base64, string? stack)
    {
        var content = Encoding.UTF8.GetString(Convert.FromBase64String(base64));
        var isInterpolated = stack is not null && !GetValues(stack).IsSentFile(base64);
        var masked = isInterpolated ? GetValues(stack!).MaskUnlessLiteral(content) : MaskKnownValues(content, stack);
        return masked == content ? base64 : Convert.ToBase64String(Encoding.UTF8.GetBytes(masked));
    }

    private string MaskKnownValues(string text, string? stack)
    {
        if (stack is not null)
            return GetValues(stack).MaskKnownValues(text);
        _all ??= [.. _state.Stacks.Where(other => IsOnlyViewed(other.Name)).Select(other => GetValues(other.Name))];
        return _all.Aggregate(text, (rest, values) => values.MaskKnownValues(rest));
    }

    private StackValues GetValues(string stack)
    {
        if (!_values.TryGetValue(stack, out var values))
            _values[stack] = values = cache.Get(_state, stack);
        return values;
    }

    private bool CanExec(string stack) => caller.GetAccessLevel(stack) >= AccessLevel.Write;

    // A mask for a value of a hidden stack would confirm a guess of it.
    private bool IsOnlyViewed(string stack) => caller.GetAccessLevel(stack) == AccessLevel.Read;

    private static string? FindStack(JsonElement value) =>
        value.TryGetProperty("stack"u8, out var stack) && stack.ValueKind == JsonValueKind.String
            ? stack.GetString()
            : null;
}
