using System.Formats.Tar;
using Gantry.Worker.Docker;

namespace Gantry.Testing.Engine;

/// <summary>
/// The archive API on volumes, which a simulated engine keeps as whole archives. Containers have no other files.
/// </summary>
internal static class SimulatedVolumeFiles
{
    public static MemoryStream Read(
        SimulatedEngineState state,
        EngineCallDescription call,
        SimulatedContainer container,
        string path
    )
    {
        var (volume, _, _) = container.Volumes.Find(v => v.Path == path);
        if (volume is null)
            throw SimulatedErrorFactory.NotFound(call, $"Could not find the file {path} in container {container.Name}");
        return new MemoryStream(state.VolumeFiles.GetValueOrDefault(volume) ?? EmptyFolder(Path.GetFileName(path)));
    }

    public static void Write(
        SimulatedEngineState state,
        EngineCallDescription call,
        SimulatedContainer container,
        string folder,
        byte[] tar
    )
    {
        using var entries = new TarReader(new MemoryStream(tar));
        var first = entries.GetNextEntry()
            ?? throw SimulatedErrorFactory.BadRequest(call, "the simulated engine cannot extract an empty archive");
        var path = $"{folder}/{first.Name.TrimEnd('/')}";
        var (volume, _, _) = container.Volumes.Find(v => v.Path == path);
        if (volume is null)
            throw SimulatedErrorFactory.BadRequest(call, "the simulated engine can only write complete volumes");
        state.VolumeFiles.Remove(volume);
        if (first.EntryType != TarEntryType.Directory)
            throw SimulatedErrorFactory.ServerError(
                call,
                $"Error processing tar file(exit status 1): unlinkat {path}: device or resource busy"
            );
        state.VolumeFiles[volume] = tar;
    }

    private static byte[] EmptyFolder(string name)
    {
        var tar = new MemoryStream();
        using (var writer = new TarWriter(tar))
            writer.WriteEntry(new PaxTarEntry(TarEntryType.Directory, name + "/"));
        return tar.ToArray();
    }
}
