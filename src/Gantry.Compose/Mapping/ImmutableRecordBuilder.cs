namespace Gantry.Compose.Mapping;

/// <summary>Builds a record key by key.</summary>
internal sealed class ImmutableRecordBuilder<T>(T start)
{
    public T Value { get; set; } = start;
}
