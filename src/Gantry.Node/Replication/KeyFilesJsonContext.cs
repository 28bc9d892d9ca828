using System.Text.Json.Serialization;
using Gantry.Model.Managers;

namespace Gantry.Nodes.Replication;

/// <summary>The JSON type inside <see cref="SharedKeyFiles"/>.</summary>
[JsonSerializable(typeof(SortedDictionary<string, byte[]>), TypeInfoPropertyName = "Files")]
internal sealed partial class KeyFilesJsonContext : JsonSerializerContext;
