using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Components;

namespace Gantry.Web.Parts;

/// <summary>A column of a <see cref="DataTable{T}"/>.</summary>
public sealed class Column<T> : ComponentBase
    where T : class
{
    [Parameter, EditorRequired]
    public string Title { get; set; } = "";

    /// <summary>The sort key, or null if the column is not sortable.</summary>
    [Parameter]
    public Func<T, IComparable?>? SortBy { get; set; }

    [Parameter]
    public bool IsNumber { get; set; }

    /// <summary>Whether the column is hidden on phones.</summary>
    [Parameter]
    public bool IsWide { get; set; }

    [Parameter, EditorRequired]
    public RenderFragment<T> ChildContent { get; set; } = null!;

    public string? Class =>
        (IsNumber, IsWide) switch
        {
            (true, true) => "number wide",
            (true, false) => "number",
            (false, true) => "wide",
            (false, false) => null,
        };

    [CascadingParameter]
    private DataTable<T> Table { get; set; } = null!;

    protected override void OnInitialized() => Table.Add(this);
}

/// <summary>Defines how a table shows the full API representation of an item.</summary>
/// <param name="Command">Returns the CLI command that prints the same JSON.</param>
public sealed record ItemInspection<T>(JsonTypeInfo<T> Type, Func<T, string> Command)
{
    public string ToJson(T item)
    {
        var json = new ArrayBufferWriter<byte>();

        // The JSON is shown as text, never as markup.
        using (
            var writer = new Utf8JsonWriter(
                json,
                new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
            )
        )
            JsonSerializer.Serialize(writer, item, Type);
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }
}
