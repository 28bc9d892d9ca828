using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Creates and stops tasks, and records their events.</summary>
internal static class TaskLifecycleExtensions
{
    extension(ReconcileContext context)
    {
        /// <param name="notBefore">See <see cref="ServiceTask.NotBefore"/>, as with the others.</param>
        /// <param name="run">The run of a job, which keeps its revision when the service gets a new one.</param>
        public ServiceTask CreateTask(
            Service service,
            SlotTasks slot,
            DesiredTaskState desired,
            DateTimeOffset? notBefore = null,
            int restartCount = 0,
            bool isCrashLooping = false,
            JobRun? run = null
        )
        {
            var host = slot.Host ?? SidecarHosts.FindRunning(context, service, slot);
            var task = new ServiceTask(
                context.Ids.CreateTaskId(),
                service.Id,
                service.Stack,
                service.Name,
                slot.Slot,
                run?.Revision ?? service.Revision,
                slot.Node ?? host?.NodeId,
                desired,
                new ObservedTaskStatus(TaskState.Pending, context.Now, TaskStatusMessages.NoNodeYet),
                context.Now
            )
            {
                Reservation = (
                    (run is null ? null : context.Tx.FindRevision(service.Id, run.Revision)?.Container)
                    ?? service.Container
                ).Reservation,
                HostTask = host?.Id,
                Hostname = SlotHostname.Find(context.Tx.State, service, slot),
                NotBefore = notBefore,
                RestartCount = restartCount,
                IsCrashLooping = isCrashLooping,
                Run = run?.Number,
            };
            context.Tx.Put(task);
            var slotKey = (service.Id, slot.Slot, slot.Node);
            if (!context.Created.TryGetValue(slotKey, out var created))
                context.Created[slotKey] = created = [];
            created.Add(task.Id);
            return task;
        }

        /// <summary>Stops a task for another reason than its health.</summary>
        public void Stop(ServiceTask task)
        {
            if (!task.IsStopRequested)
                context.Put(
                    task with
                    {
                        IsStopRequested = true,
                    },
                    task.Desired < DesiredTaskState.Shutdown ? DesiredTaskState.Shutdown : task.Desired
                );
        }

        public void SetDesired(ServiceTask task, DesiredTaskState desired)
        {
            if (task.Desired < desired)
                context.Put(task, desired);
        }

        /// <summary>Describes which task failed, where and why. The node is omitted in a single-node cluster.</summary>
        public string DescribeFailure(ServiceTask task)
        {
            var state = context.Tx.State;
            var place =
                state.Nodes.Skip(1).Any() && task.NodeId is { } id && state.Find(id) is { } node
                    ? $" on node {node.Name}"
                    : "";
            return task.HasCompleted
                ? $"{task.Name} ended{place} instead of running on. If it should run only once, set restart: \"no\"."
                : $"{task.Name} failed{place}: {task.Observed.Reason}";
        }

        public void RecordEvent(ServiceTask task, string type, string message) =>
            context.Tx.AddEvent(
                new ClusterEvent(context.Now, type, message)
                {
                    Stack = task.Stack,
                    Service = task.Service,
                    TaskId = task.Id,
                    NodeId = task.NodeId,
                }
            );

        private void Put(ServiceTask task, DesiredTaskState desired)
        {
            var next = task with { Desired = desired };

            // The task was never assigned, so no worker will stop it or report its state.
            if (desired >= DesiredTaskState.Shutdown && task.State < TaskState.Assigned)
            {
                next = next with
                {
                    Observed = new ObservedTaskStatus(
                        TaskState.Shutdown,
                        context.Now,
                        "Stopped before it was assigned to a node."
                    )
                    {
                        IsContainerGone = true,
                    },
                    EndedAt = context.Now,
                };
            }

            context.Tx.Put(next);
        }
    }
}
