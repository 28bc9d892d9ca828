using System.Text.Json.Serialization;

namespace Gantry.Worker.Volumes;

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(DeliveryRecord))]
[JsonSerializable(typeof(List<string>))]
internal sealed partial class DeliveryRecordJsonContext : JsonSerializerContext;
