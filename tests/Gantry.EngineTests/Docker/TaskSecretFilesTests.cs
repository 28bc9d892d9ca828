using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;

namespace Gantry.EngineTests.Docker;

public sealed class TaskSecretFilesTests
{
    /// <param name="propagation">
    /// The mount propagation of /run: shared under systemd, private as a container's volume.
    /// </param>
    [Theory]
    [InlineData("--make-shared", "ramfs")]
    [InlineData("--make-private", "tmpfs")]
    public async Task Secrets_are_kept_out_of_swap_wherever_the_engine_can_see_the_worker_mounts(
        string propagation,
        string fileSystem
    )
    {
        var ct = TestContext.Current.CancellationToken;
        var run = Directory.CreateTempSubdirectory("gantry-run-").FullName;
        await HostTool.RunAsync(ct, "mount", "-t", "tmpfs", propagation, "gantry-test", run);
        try
        {
            var (folder, ids) = (Path.Combine(run, "files"), IdGenerator.CreateSecure());
            var files = new TaskSecretFiles(folder, (_, _, _, _) =>
                Task.FromResult<SecretValue?>(new SecretValue([1]))
            );
            var spec = new ContainerSpec("app") { Secrets = [new SecretOrConfigMount("key", "/run/secrets/key")] };
            var task = new AssignedTask(
                ids.CreateTaskId(),
                "shop",
                "web",
                ids.CreateServiceId(),
                Slot: 1,
                Revision: 1,
                "hash",
                "app",
                spec,
                DesiredTaskState.Running,
                TaskState.Assigned
            );
            using var engine = new DockerEngine(EngineAddress.Default, TimeProvider.System);

            var mounted = await files.MountAsync(
                task,
                new WorkerIdentity(ids.CreateNodeId(), "here", "127.0.0.1"),
                engine,
                ct
            );

            Assert.Equal(
                fileSystem,
                await HostTool.RunAsync(ct, "stat", "-f", "-c", "%T", Assert.Single(mounted.Mounts).Source!)
            );
            TaskSecretFiles.RemoveFolder(folder);
            Assert.Empty(Directory.GetFileSystemEntries(run));
        }
        finally
        {
            await HostTool.RunAsync(CancellationToken.None, "umount", "--lazy", run);
            Directory.Delete(run);
        }
    }
}
