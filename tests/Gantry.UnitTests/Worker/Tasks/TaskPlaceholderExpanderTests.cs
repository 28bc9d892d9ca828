using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>Tests that a task's templates are expanded for this node when its container is created.</summary>
public sealed class TaskPlaceholderExpanderTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(2)]
    [InlineData(0)]
    public async Task Container_placeholders_expand_to_the_names_of_its_own_task(int slot)
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                Hostname = "web-{{.Task.Slot}}",
                Environment = new Dictionary<string, string>
                {
                    ["WHO"] = "{{.Service.Name}} {{.Service.ID}} {{.Task.ID}} {{.Task.Name}}",
                    ["WHERE"] = "{{.Node.Hostname}} {{.Node.ID}} {{.Node.Platform.OS}}/{{.Node.Platform.Architecture}}",
                    ["OTHER"] = "{{ .Name }}",
                },
                Mounts = [new Mount(MountType.Bind, "/data/{{.Task.Slot}}", "/data")],
            }
        ) with
        {
            Slot = slot,
        };

        _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        var node = _worker.Node.Self.Id;
        var created = await _worker.Engine.Containers.InspectAsync(task.ContainerName, Ct);
        var slotName = slot > 0 ? $"{slot}" : $"{node}";
        Assert.Equal($"web-{slotName}", created.Config.Hostname);
        Assert.Equal(
            [
                $"OTHER={{{{ .Name }}}}",
                $"WHERE=n1 {node} linux/x86_64",
                $"WHO=shop_web {task.ServiceId} {task.Id} {task.ContainerName}",
            ],
            created.Config.Env
        );
        Assert.Equal($"/data/{slotName}", Assert.Single(created.HostConfig?.Mounts ?? []).Source);
    }

    [Fact]
    public async Task A_templated_file_has_the_values_of_its_task_and_other_files_are_copied()
    {
        _worker.Secrets[(SecretKind.Config, "conf", 1)] =
            "{{.Task.Slot}} {{.Node.Platform.OS}} {{env \"WHO\"}}{{env \"NONE\"}} {{.Service.Labels}} {{index .Service.Labels \"a.b\"}} {{secret \"key\"}}"u8.ToArray();
        _worker.Secrets[(SecretKind.Secret, "shop_key", 2)] = "{{.Task.ID}}"u8.ToArray();
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                Environment = new Dictionary<string, string> { ["WHO"] = "{{.Service.Name}}" },
                Secrets = [new SecretOrConfigMount("shop_key", "/run/secrets/key") { Version = 2 }],
                Configs =
                [
                    new SecretOrConfigMount("conf", "/conf")
                    {
                        Version = 1,
                        TemplateLabels = new Dictionary<string, string> { ["z"] = "1", ["a.b"] = "2" },
                    },
                ],
            }
        );

        _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);

        var mounts = (await _worker.Engine.Containers.InspectAsync(task.ContainerName, Ct)).HostConfig?.Mounts ?? [];
        Assert.Equal(
            ["{{.Task.ID}}", $"{task.Slot} linux shop_web map[a.b:2 z:1] 2 {{{{.Task.ID}}}}"],
            await Task.WhenAll(mounts.Select(m => File.ReadAllTextAsync(m.Source!, Ct)))
        );
    }

    [Fact]
    public async Task A_template_that_cannot_be_expanded_fails_the_task_and_is_named()
    {
        var task = _worker.NewTask(
            spec: new ContainerSpec("sim:runs")
            {
                Environment = new Dictionary<string, string> { ["A"] = "{{.Task.Nobody}}" },
            }
        );

        _worker.Run(task);

        var failed = await _worker.ReachesAsync(task, TaskState.Failed);
        Assert.Contains("unknown template '{{.Task.Nobody}}'", failed.Message, StringComparison.Ordinal);
        Assert.Empty(await _worker.GetContainersAsync());
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();
}
