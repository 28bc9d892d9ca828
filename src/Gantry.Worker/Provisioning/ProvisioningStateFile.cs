using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Host.Files;

namespace Gantry.Worker.Provisioning;

/// <summary>A JSON file that exists only while something is provisioned.</summary>
internal sealed class ProvisioningStateFile<T>(string path, JsonTypeInfo<T> type)
    where T : class
{
    public T? Read() => File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), type) : null;

    public void Write(T state)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(state, type));
    }

    public void Delete() => DurableFile.Delete(path);
}
