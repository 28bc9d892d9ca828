using System.Text.Json.Serialization.Metadata;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.StateFiles;

/// <summary>
/// The tasks that this node would start without a manager. Each has a file, which its runner owns. A file is deleted before
/// its task is stopped, which also works on a full disk.
/// </summary>
internal sealed class SavedTaskStore(string folder, TimeProvider time, ILogger log)
{
    private static readonly JsonTypeInfo<SavedTask> Format =
        (JsonTypeInfo<SavedTask>)
            JsonWithoutDefaults.GetOptions(WorkerStateJsonContext.Default).GetTypeInfo(typeof(SavedTask));

    /// <summary>Reads nothing yet.</summary>
    public JsonStateFile<SavedTask> Open(TaskId task) => new(GetPath(task), Format, time, log) { CreatesFolder = true };

    public void RemoveExcept(IEnumerable<TaskId> tasks)
    {
        foreach (
            var path in (Directory.Exists(folder) ? Directory.GetFiles(folder, "*.json") : []).Except(
                tasks.Select(GetPath)
            )
        )
            DurableFile.Delete(path);
    }

    private string GetPath(TaskId task) => Path.Combine(folder, $"{task}.json");
}
