using System.Text.Json.Serialization;

namespace Gantry.Model.Ids;

/// <summary>Identifies a task.</summary>
[JsonConverter(typeof(EntityIdJsonConverter<TaskId>))]
public readonly record struct TaskId(RandomId Value) : IEntityId<TaskId>
{
    public static TaskId From(RandomId value) => new(value);

    public static TaskId Parse(string text) => new(RandomId.Parse(text));

    public int CompareTo(TaskId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString();
}
