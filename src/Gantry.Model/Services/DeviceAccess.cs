namespace Gantry.Model.Services;

/// <summary>The devices of the node that a container may use.</summary>
public sealed record DeviceAccess
{
    public IReadOnlyList<Device> Mapped
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Rules in the kernel's format: <c>c 1:3 mr</c>.</summary>
    public IReadOnlyList<string> CgroupRules
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Devices that are selected by a driver of the engine, such as GPUs.</summary>
    public IReadOnlyList<DeviceRequest> Requests
    {
        get;
        init => field = value ?? [];
    } = [];
}
