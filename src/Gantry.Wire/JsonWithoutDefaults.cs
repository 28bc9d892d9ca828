using System.Buffers;
using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Wire;

/// <summary>Serializes the model, omitting members that have their default value.</summary>
/// <remarks>
/// The generated deserializer sets every omitted <c>init</c> member to null, overriding its initializer: that is why
/// the model types write <c>init => field = value ?? …</c>. A test reads every type from its shortest JSON.
/// </remarks>
public static class JsonWithoutDefaults
{
    private static readonly ConditionalWeakTable<IJsonTypeInfoResolver, JsonSerializerOptions> OptionsByContext = [];

    public static JsonSerializerOptions Options { get; } = GetOptions(ModelJsonContext.Default);

    /// <summary>Returns the options of this format for the types of any JSON context.</summary>
    public static JsonSerializerOptions GetOptions(IJsonTypeInfoResolver types) =>
        OptionsByContext.GetValue(types, static resolver =>
            new(ModelJsonContext.Default.Options) { TypeInfoResolver = resolver.WithAddedModifier(SkipDefaults) }
        );

    public static JsonTypeInfo<T> GetTypeInfo<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    public static string Write<T>(T value) => JsonSerializer.Serialize(value, GetTypeInfo<T>());

    public static byte[] WriteBytes<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, GetTypeInfo<T>());

    public static void Write<T>(IBufferWriter<byte> to, T value)
    {
        using var writer = new Utf8JsonWriter(
            to,
            new JsonWriterOptions { Encoder = Options.Encoder, SkipValidation = true }
        );
        JsonSerializer.Serialize(writer, value, GetTypeInfo<T>());
    }

    /// <exception cref="JsonException">The text is not a <typeparamref name="T"/>.</exception>
    public static T Read<T>(ReadOnlySpan<byte> utf8) =>
        JsonSerializer.Deserialize(utf8, GetTypeInfo<T>())
        ?? throw new JsonException($"Expected {typeof(T).Name}, found null.");

    /// <summary>Whether both lists serialize to the same JSON.</summary>
    /// <remarks>
    /// Records that contain lists compare those by reference, but here only the content counts. The JSON is only
    /// generated if necessary.
    /// </remarks>
    public static bool AreEqual<T>(IReadOnlyList<T> one, IReadOnlyList<T> other) =>
        ReferenceEquals(one, other)
        || (
            one.Count == other.Count
            && one.Zip(other)
                .All(p => EqualityComparer<T>.Default.Equals(p.First, p.Second) || Write(p.First) == Write(p.Second))
        );

    private static void SkipDefaults(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
            property.ShouldSerialize = CreateShouldSerialize(property);
    }

    private static Func<object, object?, bool>? CreateShouldSerialize(JsonPropertyInfo property)
    {
        var isDerived = property.Set is null && property.AssociatedParameter is null;
        if (isDerived)
            return static (_, _) => false;

        // An omitted parameter gets its own default, which need not be zero (one replica, required: true).
        if (property.AssociatedParameter is { IsMemberInitializer: false } parameter)
        {
            if (!parameter.HasDefaultValue)
                return null;
            if (parameter.DefaultValue is { } implied)
                return (_, value) => !implied.Equals(value);
        }

        // A nullable list distinguishes "empty" from "not set": an empty command clears the image's.
        return property.IsGetNullable ? static (_, value) => value is not null : static (_, value) => !IsZero(value);
    }

    private static bool IsZero(object? value) =>
        value switch
        {
            null => true,
            bool flag => !flag,
            int number => number == 0,
            long number => number == 0,
            double number => number == 0,
            TimeSpan span => span == TimeSpan.Zero,
            Enum member => Convert.ToInt64(member) == 0,
            string text => text.Length == 0,
            IEnumerable items => !items.GetEnumerator().MoveNext(),
            _ => false,
        };
}
