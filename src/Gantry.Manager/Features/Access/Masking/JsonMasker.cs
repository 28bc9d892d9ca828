using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Json;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Masking;

/// <summary>
/// Rewrites the documents of one response by the <see cref="MaskRules"/>. An object belongs to the stack that its member
/// <c>stack</c> names, or else to that of its parent. One without a stack may quote the values of any.
/// </summary>
internal sealed class JsonMasker(StateStore store, StackValueCache cache, Caller caller)
{
    private readonly Dictionary<string, StackValues> _values = [];
    private Snapshot _state = store.Current;
    private List<StackValues>? _all;

    /// <summary>Whether the object that is being written is, or is inside, one of a removed stack.</summary>
    private bool _isInForgotten;

    public void Mask(ReadOnlyMemory<byte> json, JsonTypeInfo? type, IBufferWriter<byte> output)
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
        Write(writer, document.RootElement, type, MaskRule.KnownValues, stack: null);
    }

    /// <summary>Returns an item as the caller will get it, for a route that searches in it.</summary>
    public T Mask<T>(T item)
    {
        var (type, output) = (ApiJsonContext.Get<T>(), new ArrayBufferWriter<byte>());
        Mask(JsonSerializer.SerializeToUtf8Bytes(item, type), type, output);
        return JsonSerializer.Deserialize(output.WrittenSpan, type)!;
    }

    /// <inheritdoc cref="Transport.ResponseMask.Find"/>
    public Func<string, string>? FindMessageMask(string stack) => CanExec(stack) ? null : GetValues(stack).MaskMessage;

    private void Write(Utf8JsonWriter writer, JsonElement value, JsonTypeInfo? type, MaskRule rule, string? stack)
    {
        // The members of a record have rules of their own, whatever it is called.
        var hasOwnRules =
            rule == MaskRule.KnownValues || (rule != MaskRule.Always && type?.Kind == JsonTypeInfoKind.Object);
        if (value.ValueKind == JsonValueKind.Object && hasOwnRules)
            WriteObject(writer, value, type, FindStack(value) ?? stack);
        else if (value.ValueKind == JsonValueKind.Object)
            WriteMap(writer, value, MaskRules.GetElement(type), rule, stack);
        else if (value.ValueKind == JsonValueKind.Array)
            WriteArray(writer, value, MaskRules.GetElement(type), rule, stack);
        else if (value.ValueKind == JsonValueKind.String)
            writer.WriteStringValue(MaskText(value.GetString()!, rule, stack));
        else
            value.WriteTo(writer);
    }

    private void WriteObject(Utf8JsonWriter writer, JsonElement value, JsonTypeInfo? type, string? stack)
    {
        if (stack is not null && CanExec(stack))
        {
            value.WriteTo(writer);
            return;
        }

        var wasInForgotten = _isInForgotten;
        _isInForgotten |= IsOfRemovedStack(value);
        writer.WriteStartObject();
        foreach (var member in value.EnumerateObject())
        {
            var mask = MaskRules.Select(type, member.Name);
            writer.WritePropertyName(member.Name);
            Write(writer, member.Value, mask.Type, SelectRule(mask, stack), stack);
        }

        writer.WriteEndObject();
        _isInForgotten = wasInForgotten;
    }

    private MaskRule SelectRule(MemberMask mask, string? stack)
    {
        if (_isInForgotten && mask.QuotesContainer)
            return MaskRule.Always;

        // Only what belongs to a stack comes from compose files.
        return mask.Rule == MaskRule.UnlessLiteral && stack is null ? MaskRule.KnownValues : mask.Rule;
    }

    /// <summary>
    /// Whether this is a deployment, an event or a notification that has outlived its stack, whose values are therefore
    /// unknown. An event with an actor describes a request, and quotes no container.
    /// </summary>
    private bool IsOfRemovedStack(JsonElement value)
    {
        var timeName = value.TryGetProperty("failures"u8, out _) ? "createdAt"u8 : "at"u8;
        if (
            !value.TryGetProperty(timeName, out var time)
            || time.ValueKind != JsonValueKind.String
            || !time.TryGetDateTimeOffset(out var at)
        )
            return false;
        if (value.TryGetProperty("actor"u8, out var actor) && actor.ValueKind == JsonValueKind.String)
            return false;
        return ListStacks(value)
            .Any(name => !CanExec(name) && (_state.FindStack(name) is not { } stack || stack.CreatedAt > at));
    }

    private static IEnumerable<string> ListStacks(JsonElement value)
    {
        if (value.TryGetProperty("alert"u8, out var alert) && alert.TryGetProperty("stacks"u8, out var stacks))
            return stacks.EnumerateArray().Select(name => name.GetString()!);
        return FindStack(value) is { } stack ? [stack] : [];
    }

    // In the list syntax of labels, the name can have a variable too.
    private void WriteMap(Utf8JsonWriter writer, JsonElement map, JsonTypeInfo? element, MaskRule rule, string? stack)
    {
        writer.WriteStartObject();
        foreach (var entry in map.EnumerateObject())
        {
            writer.WritePropertyName(rule == MaskRule.UnlessLiteral ? MaskKnownValues(entry.Name, stack) : entry.Name);
            Write(writer, entry.Value, element, rule, stack);
        }

        writer.WriteEndObject();
    }

    private void WriteArray(
        Utf8JsonWriter writer,
        JsonElement array,
        JsonTypeInfo? element,
        MaskRule rule,
        string? stack
    )
    {
        writer.WriteStartArray();
        foreach (var item in array.EnumerateArray())
            Write(writer, item, element, rule, stack);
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
            MaskRule.Message => ListValues(stack).Aggregate(text, (rest, values) => values.MaskMessage(rest)),
            MaskRule.KnownValues or _ => MaskKnownValues(text, stack),
        };

    private string MaskFile(string base64, string? stack)
    {
        var content = Encoding.UTF8.GetString(Convert.FromBase64String(base64));
        var isInterpolated = stack is not null && !GetValues(stack).IsSentFile(base64);
        var masked = isInterpolated ? GetValues(stack!).MaskUnlessLiteral(content) : MaskKnownValues(content, stack);
        return masked == content ? base64 : Convert.ToBase64String(Encoding.UTF8.GetBytes(masked));
    }

    private string MaskKnownValues(string text, string? stack) =>
        ListValues(stack).Aggregate(text, (rest, values) => values.MaskKnownValues(rest));

    private List<StackValues> ListValues(string? stack)
    {
        if (stack is not null)
            return [GetValues(stack)];
        return _all ??= [
            .. _state.Stacks.Where(other => IsOnlyViewed(other.Name)).Select(other => GetValues(other.Name)),
        ];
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
