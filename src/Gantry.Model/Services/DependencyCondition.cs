using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>The state that a dependency must reach before the dependent service starts.</summary>
[JsonConverter(typeof(TolerantEnumConverter<DependencyCondition>))]
public enum DependencyCondition
{
    Unrecognized = -1,
    Started,
    Healthy,
    CompletedSuccessfully,
}
