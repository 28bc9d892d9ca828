using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of volumes and their copies.</summary>
public static class VolumeActions
{
    public static UserAction Create(string name) =>
        Operate("Create", $"Create volume {name}", $"gantry volume create {name:NAME}", () =>
            VolumeApi.Create.Bind(new(name))
        );

    public static UserAction Remove(VolumeItem volume) =>
        new("Remove", $"Remove {volume.Name}", $"gantry volume rm {volume.Name}", () =>
            VolumeApi.Remove.Bind(volume.Name)
        )
        {
            Stack = volume.Stack,
        };

    public static UserAction Move(string volume, string node) =>
        Operate("Move", $"Move {volume} to {node}", $"gantry volume move {volume} --to {node}", () =>
            VolumeApi.Move.Bind(volume, new(node))
        );

    public static UserAction CancelMove(string volume) =>
        Operate("Cancel move", $"Cancel move of {volume}", $"gantry volume move {volume} --cancel", () =>
            VolumeApi.CancelMove.Bind(volume)
        );

    public static UserAction FailOver(string volume) =>
        Operate("Fail over", $"Fail over {volume}", $"gantry volume failover {volume}", () =>
            VolumeApi.FailOver.Bind(volume, new())
        );

    public static UserAction Reset(string volume) =>
        Operate("Start empty", $"Start empty: {volume}", $"gantry volume reset {volume}", () =>
            VolumeApi.Reset.Bind(volume, new())
        );

    public static UserAction Use(string volume, VolumeCopyItem copy) =>
        Operate("Use", $"Use the copy of {copy.Name} on {copy.Node}", Verbatim(copy.FormatUseCommand(volume)), () =>
            VolumeApi.Use.Bind(volume, new(copy.Node, Copy: copy.Name))
        );

    public static UserAction Delete(VolumeCopyItem copy) =>
        new(
            "Delete",
            $"Delete the copy of {copy.Name} on {copy.Node}",
            $"gantry volume rm {copy.Name} --node {copy.Node}",
            () => VolumeApi.Remove.Bind(copy.Name).WithQuery("node", copy.Node)
        );

    private static UserAction Operate(string verb, string title, CommandLine command, Func<ApiRequest> createRequest) =>
        new(verb, title, command, createRequest) { Needs = Role.Operator };
}
